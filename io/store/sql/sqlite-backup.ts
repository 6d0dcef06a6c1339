// Backups. A backup is a SQLite file with the node's tables, whichever database the node uses.
// It can be opened with the sqlite3 program, and may also contain an encrypted bundle of files.
// Invariant: a backup gets its final name only once complete and synced; only its owner can read
// it. Never here: which files are bundled (server/features/installation/node-files.ts).

import { once } from 'node:events';
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { OperatorError } from '../../operator-error.ts';
import type { Progress } from '../../progress.ts';
import { COUNT_RECORDS, type Source } from '../copy.ts';
import type { FoundRow } from '../row.ts';
import { StoreError } from '../store.ts';
import { MIGRATIONS } from './schema.ts';
import { connectSqlite, type SqliteConnection } from './sqlite-driver.ts';
import { APPLICATION_ID } from './sqlite-open.ts';
import { explainSqlite } from './sqlite-remedies.ts';
import { selectionQuery } from './sqlite-select.ts';

/** How long the copy waits for one of the node's commits. */
const BUSY_MS = 30_000;
const PROGRESS_MS = 200;
const COPY_WORKER = new URL('./sqlite-copy-worker.js', import.meta.url);

/** Writes a backup: `fill` creates the file, then `sealed` is added to it. */
export async function writeBackup(
  file: string,
  sealed: Uint8Array | undefined,
  fill: (unfinished: string) => Promise<void>,
): Promise<void> {
  const unfinished = `${file}.unfinished`;
  const leftovers = ['', '-wal', '-shm', '-journal', '.lock'].map((end) => `${unfinished}${end}`);
  const mask = process.umask(0o077);
  try {
    const release = claim(file, `${unfinished}-claim`);
    try {
      for (const leftover of leftovers) rmSync(leftover, { force: true });
      await fill(unfinished);
      withConnection(unfinished, (database) => finish(database, sealed));
      sync(unfinished);
      renameSync(unfinished, file);
      sync(dirname(file));
    } finally {
      for (const leftover of leftovers) rmSync(leftover, { force: true });
      release();
    }
  } finally {
    process.umask(mask);
  }
}

/** Keeps two backups from overwriting each other. The kernel releases the lock on exit. */
function claim(file: string, lockFile: string): () => void {
  let holder: SqliteConnection | undefined;
  try {
    holder = connectSqlite(lockFile);
    holder.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    holder?.close();
    if (!/locked/.test(String(error))) throw explainSqlite(file, error);
    throw new OperatorError(`another backup is being written to ${file}; wait for it to finish`);
  }
  const claimed = holder;
  return () => {
    rmSync(lockFile, { force: true });
    claimed.close();
  };
}

/** Takes a snapshot of a SQLite database file, even while a node is writing to it. */
export async function copySqlite(from: string, to: string, progress?: Progress): Promise<void> {
  if (!existsSync(from)) {
    const fix = "run this as the server's user, in the server's working directory";
    throw new OperatorError(
      `${resolve(from)} does not exist or is not accessible to this user; ${fix}`,
    );
  }
  const sizeOf = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const timer = setInterval(() => progress?.(sizeOf(to), sizeOf(from)), PROGRESS_MS);
  try {
    await once(new Worker(COPY_WORKER, { workerData: { from, to, busyMs: BUSY_MS } }), 'exit');
  } catch (error) {
    throw explainSqlite(/malformed|not a database/.test(String(error)) ? from : to, error);
  } finally {
    clearInterval(timer);
  }
}

/** Calls `use` with a backup's contents. Throws a `StoreError` if it is invalid or corrupt. */
export async function readBackup<T>(
  file: string,
  use: (source: Source, sealed: Uint8Array | undefined, records: number) => Promise<T>,
): Promise<T> {
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing === undefined) throw new OperatorError(`${file} does not exist`);
  if (!existing.isFile()) throw new StoreError('foreign', `${file} is not an Akamu backup`);
  // SQLite's own error would not mention the missing read permission.
  accessSync(file, constants.R_OK);
  const database = connectSqlite(file, BUSY_MS);
  try {
    requireIntact(database, file);
    return await use(
      sourceOf(database),
      sealedIn(database),
      Number(database.prepare(COUNT_RECORDS).get()?.[0]),
    );
  } finally {
    database.close();
  }
}

function withConnection(file: string, use: (database: SqliteConnection) => unknown): void {
  const database = connectSqlite(file, BUSY_MS);
  try {
    use(database);
  } finally {
    database.close();
  }
}

function finish(database: SqliteConnection, sealed: Uint8Array | undefined): void {
  // A single file, with no WAL next to it.
  database.exec('PRAGMA journal_mode = DELETE');
  if (sealed === undefined) return;
  database.exec('CREATE TABLE sealed_files (base64 TEXT NOT NULL)');
  database
    .prepare('INSERT INTO sealed_files VALUES (?)')
    .run(Buffer.from(sealed).toString('base64'));
}

function sealedIn(database: SqliteConnection): Uint8Array | undefined {
  const find = "SELECT 1 FROM sqlite_schema WHERE name = 'sealed_files'";
  if (database.prepare(find).get() === undefined) return undefined;
  return Buffer.from(
    String(database.prepare('SELECT base64 FROM sealed_files').get()?.[0]),
    'base64',
  );
}

function requireIntact(database: SqliteConnection, file: string): void {
  let state: unknown;
  try {
    const owner = database.prepare('PRAGMA application_id').get()?.[0];
    if (owner !== APPLICATION_ID) throw new StoreError('foreign', `${file} is not an Akamu backup`);
    state = database.prepare('PRAGMA quick_check(1)').get()?.[0];
  } catch (error) {
    if (error instanceof StoreError) throw error;
    throw new StoreError('foreign', `${file} is not an Akamu backup (${(error as Error).message})`);
  }
  if (state !== 'ok')
    throw new StoreError('failed', `${file} is corrupted (${state}); use another backup`);
  const version = Number(database.prepare('SELECT max(version) FROM migrations').get()?.[0]);
  const known = MIGRATIONS.at(-1)!.version;
  if (version <= known) return;
  const detail =
    `${file} has schema version ${version}, but this Akamu supports up to ${known}; ` +
    'restore it with the version that wrote it';
  throw new StoreError('newer', detail);
}

function sourceOf(database: SqliteConnection): Source {
  const next = database.prepare('SELECT kind FROM records WHERE kind > ? ORDER BY kind LIMIT 1');
  return {
    meta: async () => database.prepare('SELECT key, value FROM meta').all() as [string, string][],
    kindAfter: async (kind) => next.get(kind)?.[0] as string | undefined,
    select: async (selection) => {
      const { sql, parameters } = selectionQuery(selection);
      return database.prepare(sql).all(...parameters) as FoundRow[];
    },
  };
}

function sync(path: string): void {
  const handle = openSync(path, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}
