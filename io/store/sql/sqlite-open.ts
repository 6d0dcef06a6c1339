// Opens a node's SQLite file: creates it with private permissions, locks out other processes,
// checks that it is an Akamu database and migrates it to the latest schema.
// Invariant: a file that is rejected is left unmodified.

import { closeSync, existsSync, mkdirSync, openSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute } from 'node:path';
import { errorCode } from '../../../core/lib/errors.ts';
import { toExplanation } from '../../../core/lib/explanation.ts';
import { makeDurable } from '../../files/sync.ts';
import { creating, directoryError } from '../../files/unwritable-directory.ts';
import { lockedBy, newerSchema, type SqliteInfo, StoreError } from '../store.ts';
import { RESTORE_REVOKED_TERMS } from './revoked-terms.ts';
import { MIGRATIONS, type Migration } from './schema.ts';
import { DEFAULT_BUSY_MS } from './session.ts';
import {
  chooseDriver,
  connectSqlite,
  type SqliteConnection,
  type SqliteDriver,
} from './sqlite-driver.ts';
import { explainSqlite } from './sqlite-remedies.ts';

/** "AKAM": identifies the database's application to `file` and sqlite3. */
export const APPLICATION_ID = 0x414b414d;

export interface SqliteOptions {
  /** The maximum file size in 4 KiB pages. Commits fail beyond this quota. */
  readonly maxPages?: number;
  /** How long to wait for an operator's own transaction, and for a predecessor's lock. */
  readonly busyMs?: number;
  /** Refuse to create the file: it was there a moment ago, and an empty one would hide its loss. */
  readonly mustExist?: boolean;
  /** Default: the first that this Node.js can load. */
  readonly driver?: SqliteDriver;
}

export interface OpenDatabase {
  readonly database: SqliteConnection;
  readonly info: SqliteInfo;
  /** Throws a `StoreError` if the file or its WAL was deleted or replaced since it was opened. */
  requireInPlace(): void;
  /** Whether the WAL has grown enough for a checkpoint. */
  isWalFull(): boolean;
  /** Chooses the journal and the size of the cache. Call it outside a transaction. */
  tuneFor(use: 'commits' | 'bulk'): void;
  /** Releases the file so that another process can open it. */
  release(): void;
}

// New ids are random, so few pages below the top index levels are read twice. 8 MiB performs as
// well as 32, and the kernel caches the rest.
const CACHE_KIB = 8_192;
/** Holds the indexes of 100,000 certificates, which a copy fills in random order. */
const BULK_CACHE_KIB = 65_536;
// Large enough that a page touched by many commits is copied only once. The first commit after a
// complete checkpoint truncates the WAL to this size, so a larger file always needs a checkpoint.
const WAL_BYTES = 16_777_216;

/** Opens or creates `file`. Throws a `StoreError`: locked, foreign, newer or failed. */
export function openDatabase(file: string, options: SqliteOptions = {}): OpenDatabase {
  if (options.mustExist && !existsSync(file)) throw new StoreError('failed', absent(file));
  // Any SQLite client leaves an empty file behind when it opens a missing database.
  if (options.mustExist && statSync(file).size === 0) {
    throw new StoreError('failed', `${file} is unexpectedly empty`);
  }
  const driver = chooseDriver(options.driver && [options.driver]);
  const path = prepareFile(file);
  const busyMs = options.busyMs ?? DEFAULT_BUSY_MS;
  const connect = (at: string): SqliteConnection => {
    try {
      return driver.connect(at, busyMs);
    } catch (error) {
      throw explainSqlite(at, error);
    }
  };
  const unlock = lock(path, connect);
  let database: SqliteConnection | undefined;
  let version: string;
  try {
    database = connect(path);
    identify(database, path);
    configure(database, options);
    migrate(database, path);
    database.exec(RESTORE_REVOKED_TERMS.sqlite);
    version = String(database.prepare('SELECT sqlite_version()').get()?.[0]);
  } catch (error) {
    database?.close();
    unlock();
    throw explainSqlite(path, error);
  }
  const opened = database;
  const inodes = new Map([path, `${path}-wal`].map((file) => [file, inodeOf(file)]));
  return {
    database: opened,
    info: { driver: driver.name, version, skipped: driver.skipped },
    requireInPlace: () => requireInodes(inodes),
    tuneFor: (use) => {
      if (use === 'bulk') configureBulk(opened);
      else configure(opened, options);
      // SQLite creates a new WAL at the first read.
      versionOf(opened);
      inodes.set(`${path}-wal`, inodeOf(`${path}-wal`));
    },
    isWalFull: () => (statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) > WAL_BYTES,
    release: () => {
      opened.close();
      unlock();
    },
  };
}

/** Brings the schema to the newest version: all missing steps in one transaction, or none. */
export function migrate(
  database: SqliteConnection,
  file: string,
  migrations: readonly Migration[] = MIGRATIONS,
): void {
  const newest = migrations.at(-1)?.version ?? 0;
  const current = versionOf(database);
  if (current > newest) throw newerSchema(file, current, newest);
  if (current === newest) return;
  database.exec('BEGIN IMMEDIATE');
  try {
    database.exec(`PRAGMA application_id = ${APPLICATION_ID}`);
    database.exec(`CREATE TABLE IF NOT EXISTS migrations
      (version INTEGER PRIMARY KEY, title TEXT NOT NULL, applied_ms INTEGER NOT NULL)`);
    const record = database.prepare('INSERT INTO migrations VALUES (?, ?, ?)');
    for (const { version, title, sqlite } of migrations) {
      if (version <= current) continue;
      for (const step of sqlite) database.exec(step);
      record.run(version, title, Date.now());
    }
    database.exec('COMMIT');
  } catch (error) {
    rollBack(database);
    throw error;
  }
}

/** Rolls back a failed transaction, unless SQLite already has. */
export function rollBack(database: SqliteConnection): void {
  try {
    database.exec('ROLLBACK');
  } catch {
    // The transaction has already ended.
  }
}

/** Creates the directory and file if missing, with owner-only access. Returns the real path. */
function prepareFile(file: string): string {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    createPrivate(file);
    return realpathSync(file);
  } catch (error) {
    const remedy = 'start Akamu in a writable directory, or set [database] url';
    const { message } = error as Error;
    const other = { problem: `cannot create ${file}: ${message}`, fix: remedy };
    throw new StoreError('failed', toExplanation(directoryError(file, error) ?? other));
  }
}

function absent(file: string): string {
  const from = isAbsolute(file) ? '' : `; relative paths start from ${process.cwd()}`;
  return `${file} does not exist${from}`;
}

/** Detects a deleted file, which would keep accepting commits and lose them all at exit. */
function requireInodes(inodes: ReadonlyMap<string, number | undefined>): void {
  for (const [file, inode] of inodes) {
    if (inodeOf(file) === inode) continue;
    throw new StoreError('failed', `${file} was deleted or replaced while it was in use`);
  }
}

export function inodeOf(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.ino;
}

/** Never opens an existing file: closing it again would drop SQLite's locks (POSIX fcntl). */
function createPrivate(file: string): void {
  try {
    closeSync(openSync(file, 'wx', 0o600));
    makeDurable(dirname(file));
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
  }
}

/**
 * Holds an exclusive SQLite lock on an empty file beside the database. The kernel drops it when
 * the process dies, so no stale lock can remain, and operators may still read the database itself.
 */
function lock(path: string, connect: (file: string) => SqliteConnection): () => void {
  const lockFile = `${path}.lock`;
  creating(lockFile, () => createPrivate(lockFile));
  const holder = connect(lockFile);
  try {
    holder.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    holder.close();
    if (!/locked/.test(String(error))) throw error;
    throw lockedBy(path, `lock: ${lockFile}`);
  }
  return () => holder.close();
}

/** Whether a node has this database open. */
export function isLocked(file: string): boolean {
  const path = realpathSync(file);
  try {
    if (existsSync(`${path}.lock`)) lock(path, connectSqlite)();
    return false;
  } catch (error) {
    return error instanceof StoreError && error.fault === 'locked';
  }
}

/** Rejects a database that belongs to another program. */
function identify(database: SqliteConnection, path: string): void {
  const owner = readPragma(database, 'application_id', path);
  const isEmpty = readPragma(database, 'schema_version', path) === 0;
  if (owner === APPLICATION_ID || (owner === 0 && isEmpty)) return;
  throw foreign(path);
}

function readPragma(database: SqliteConnection, name: string, path: string): unknown {
  try {
    return database.prepare(`PRAGMA ${name}`).get()?.[0];
  } catch (error) {
    if (/not a database/.test(String(error))) throw foreign(path);
    throw error;
  }
}

function foreign(path: string): StoreError {
  return new StoreError('foreign', {
    problem: path,
    fix: 'move it away or choose another [database] url',
  });
}

function configure(database: SqliteConnection, { maxPages }: SqliteOptions): void {
  database.exec('PRAGMA journal_mode = WAL');
  // FULL syncs the WAL at every commit, so that no acknowledged write is lost.
  database.exec('PRAGMA synchronous = FULL');
  // On macOS, a plain fsync leaves the data in the drive's cache. Other systems ignore this.
  database.exec('PRAGMA fullfsync = ON');
  // The adapter checkpoints after responding, so that no commit waits for a checkpoint.
  database.exec('PRAGMA wal_autocheckpoint = 0');
  database.exec(`PRAGMA journal_size_limit = ${WAL_BYTES}`);
  database.exec(`PRAGMA cache_size = -${CACHE_KIB}`);
  if (maxPages !== undefined) database.exec(`PRAGMA max_page_count = ${Math.trunc(maxPages)}`);
}

/** A rollback journal holds no new pages. A WAL would hold them all, and double the disk space. */
function configureBulk(database: SqliteConnection): void {
  database.exec(`PRAGMA cache_size = -${BULK_CACHE_KIB}`);
  try {
    database.exec('PRAGMA journal_mode = DELETE');
  } catch (error) {
    // The WAL stays while another program has the database open.
    if (!/locked/.test(String(error))) throw error;
  }
}

export function versionOf(database: SqliteConnection): number {
  const exists = database
    .prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'migrations'")
    .get();
  if (exists === undefined) return 0;
  return Number(database.prepare('SELECT max(version) FROM migrations').get()?.[0] ?? 0);
}
