// Opens the database that a URL names. Invariant: only this file knows the adapters.

import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Schema } from '../../core/crdt/schema.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { databaseTarget, isServer, parseDatabaseUrl } from '../../io/address.ts';
import type { Log } from '../../io/log.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { UNFINISHED } from '../../io/store/copy.ts';
import { type DatabaseServer, labelOf } from '../../io/store/database-url.ts';
import { MemoryStore } from '../../io/store/memory.ts';
import { type Reader, ReaderOnDemand } from '../../io/store/reader.ts';
import { withDeadline } from '../../io/store/sql/deadline.ts';
import { mariadbConnector, openMariadb } from '../../io/store/sql/mariadb.ts';
import { openPostgres, postgresConnector } from '../../io/store/sql/postgres.ts';
import { ServerUnavailable, type Session, SILENCE_SECS } from '../../io/store/sql/session.ts';
import { openSqlite } from '../../io/store/sql/sqlite.ts';
import { readSqlite } from '../../io/store/sql/sqlite-reader.ts';
import { type Store, StoreError } from '../../io/store/store.ts';
import type { DatabaseConfig } from '../config/node/settings.ts';

const RETRY_MS = 2_000;
/** If opening takes longer, it is probably waiting for another process. */
const SILENT_MS = 3_000;
/** How often a continuing wait is logged again. */
const REMIND_MS = 60_000;

/** The database's name for messages, without any password. */
export function databaseName({ url }: DatabaseConfig): string {
  const target = parseDatabaseUrl(url);
  if (target?.kind === 'sqlite') return target.path;
  return target === undefined || target.kind === 'memory' ? 'in memory' : labelOf(target);
}

/** The same with an absolute path, for commands, which may run in another directory. */
export function databaseLocation(config: DatabaseConfig): string {
  const name = databaseName(config);
  return parseDatabaseUrl(config.url)?.kind === 'sqlite' ? resolve(name) : name;
}

/**
 * Opens the database at startup. Waits, and logs that it does, until the database server is up, and
 * for as long as a crashed host may still hold the lock.
 */
export async function awaitStore(schema: Schema, config: DatabaseConfig, log: Log): Promise<Store> {
  const beganMs = performance.now();
  for (let loggedMs = -REMIND_MS; ;) {
    try {
      return await requireComplete(await openWithNotice(schema, config, log), config);
    } catch (error) {
      const nowMs = performance.now();
      if (!isTransient(config, error, nowMs - beganMs)) throw error;
      if (nowMs - loggedMs >= REMIND_MS) {
        log.warn('node', 'waiting for the database', { reason: (error as StoreError).message });
        loggedMs = nowMs;
      }
      await sleep(RETRY_MS);
    }
  }
}

/** Logs a startup that hangs before the storage watchdog runs. Call the result to cancel. */
export function warnIfStartHangs(
  store: Pick<Store, 'stats'>,
  log: Log,
  afterMs: number = LIMITS.storageDeadlineMs,
): () => void {
  const fix = 'check the disk, the database server and any PKCS#11 token';
  let recordsRead = store.stats().recordsRead;
  const timer = setInterval(() => {
    // A start that replays the journal is slow, but keeps reading.
    const before = recordsRead;
    ({ recordsRead } = store.stats());
    if (recordsRead > before) return;
    clearInterval(timer);
    log.warn('node', 'storage is not responding; waiting to start', { fix });
  }, afterMs);
  return () => clearInterval(timer);
}

/** npm drops an optional dependency silently, so the line also says why a driver was skipped. */
export function logSqliteDriver({ sqlite }: Store, log: Log): void {
  if (sqlite === undefined) return;
  const { driver, version, skipped } = sqlite;
  log.info('node', 'using SQLite', {
    driver,
    version,
    ...(skipped.length > 0 && { skipped: skipped.join('; ') }),
  });
}

/** Logs a slow open: a second start in one directory waits for the first, and would look hung. */
async function openWithNotice(schema: Schema, config: DatabaseConfig, log: Log): Promise<Store> {
  const slow = setTimeout(() => {
    const reason = 'another process may have it open, or a schema migration is running';
    log.info('node', 'waiting for the database', { database: databaseName(config), reason });
  }, SILENT_MS);
  try {
    return await openStore(schema, config, { mustExist: false });
  } finally {
    clearTimeout(slow);
  }
}

/** Rejects a partly restored database, which the node would otherwise treat as complete. */
async function requireComplete(store: Store, config: DatabaseConfig): Promise<Store> {
  try {
    if (!(await store.meta()).has(UNFINISHED)) return store;
    const name = databaseName(config);
    throw new OperatorError({
      problem: `${name} is incomplete because akamu restore was interrupted`,
      fix: 'run it again',
    });
  } catch (error) {
    // Its thread would keep the process alive after a failed start.
    await store.close().catch(() => {});
    throw error;
  }
}

function isTransient({ url }: DatabaseConfig, error: unknown, waitedMs: number): boolean {
  if (error instanceof ServerUnavailable) return true;
  const isLocked = error instanceof StoreError && error.fault === 'locked';
  const isServer = parseDatabaseUrl(url)?.kind !== 'sqlite';
  return isLocked && isServer && waitedMs < SILENCE_SECS * 1000;
}

/** Opens a consistent snapshot of a database server, unaffected by concurrent writes. */
export async function openSnapshot(config: DatabaseConfig): Promise<Session> {
  const target = databaseTarget(config);
  if (!isServer(target)) {
    throw new StoreError('failed', 'the URL does not point to a database server');
  }
  const session = await openSession(target);
  await session.freeze();
  return session;
}

/** Opens a separate connection for operators' searches. Queries reject with a `StoreError`. */
export function openReader(config: DatabaseConfig): Reader {
  const target = databaseTarget(config);
  const dialect = isServer(target) ? target.kind : 'sqlite';
  return new ReaderOnDemand(dialect, async () => {
    if (isServer(target)) return withDeadline(() => openSession(target));
    if (target?.kind === 'sqlite') return (config.readSqlite ?? readSqlite)(target.path);
    const problem = 'an in-memory database cannot be searched';
    throw new StoreError('failed', { problem, fix: 'use a file' });
  });
}

export function openSession(server: DatabaseServer): Promise<Session> {
  const connector = server.kind === 'postgres' ? postgresConnector : mariadbConnector;
  // A lost connection is reported by the next query.
  return connector(server).openReader(() => {});
}

/** Opens the database for a command that needs the node stopped. `fix` is shown if it is running. */
export async function openStopped(
  schema: Schema,
  config: DatabaseConfig,
  fix: string,
): Promise<Store> {
  try {
    return await openStore(schema, config, { mustExist: true });
  } catch (error) {
    if (!(error instanceof StoreError) || error.fault !== 'locked') throw error;
    throw new OperatorError({ problem: 'the node is running', fix });
  }
}

/** Opens or creates the database. Rejects with a StoreError that names the fix. */
export async function openStore(
  schema: Schema,
  config: DatabaseConfig,
  options: { readonly mustExist: boolean },
): Promise<Store> {
  const { maxConnections } = config;
  const target = databaseTarget(config);
  switch (target?.kind) {
    case 'memory':
      return new MemoryStore(schema);
    case 'sqlite':
      return await openSqlite(schema, target.path, options);
    case 'postgres':
      return await openPostgres(schema, target, { ...options, maxConnections });
    case 'mariadb':
      return await openMariadb(schema, target, { ...options, maxConnections });
    case undefined:
      throw new StoreError('failed', 'the URL does not point to a database');
  }
}
