// Backups. A backup is a SQLite file with the node's tables, whichever database the node uses.
// It can be opened with the sqlite3 program, and may also contain an encrypted bundle of files.
// Invariant: a backup gets its final name only once verified and synced. It is created private, and
// is never more open than the file that it replaces.
// Never here: which files are bundled (server/features/backup/node-files.ts).

import { once } from 'node:events';
import { closeSync, existsSync, openSync, readSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { errorMessage } from '../../../core/lib/errors.ts';
import { openFile } from '../../files/open-file.ts';
import { inheritPermissions } from '../../files/replace.ts';
import { syncDirectory, syncInode } from '../../files/sync.ts';
import { OperatorError } from '../../operator-error.ts';
import type { Progress } from '../../progress.ts';
import { type CopiedRow, PAGE_RECORDS, type Source, UNFINISHED } from '../copy.ts';
import { type Cell, type FoundRow, rowToRecord } from '../row.ts';
import { newerSchema, type Store, StoreError } from '../store.ts';
import { appendChecksum, hasChecksum, matchesChecksum } from './backup-checksum.ts';
import { RECORD_COLUMNS } from './conditions.ts';
import { MIGRATIONS } from './schema.ts';
import { connectSqlite, type SqliteConnection } from './sqlite-driver.ts';
import { APPLICATION_ID, inodeOf, versionOf } from './sqlite-open.ts';
import { explainSqlite } from './sqlite-remedies.ts';
import { selectionQuery } from './sqlite-select.ts';

/** How long the copy waits for one of the node's commits. */
const BUSY_MS = 30_000;
const NEWEST_VERSION = MIGRATIONS.at(-1)!.version;
const PROGRESS_MS = 200;
const COPY_WORKER = new URL('./sqlite-copy-worker.ts', import.meta.url);

/** Offsets in the header of a SQLite file. Its write version is 2 in WAL mode. */
const HEADER = { writeVersion: 18, applicationId: 68, length: 100 } as const;

export interface Backup extends Source, Pick<Store, 'load'> {
  readonly file: string;
  /** The encrypted files, if it has any. */
  readonly sealed: Uint8Array | undefined;
  readonly hasChecksum: boolean;
  /** When it was made, Unix ms. A backup from another tool or an earlier release does not say. */
  readonly createdMs: number | undefined;
  /** Runs a query that returns one number. */
  count(sql: string, values?: readonly Cell[]): number;
}

/** Writes a backup: `fill` creates the file, `sealed` is added to it, and `check` may reject it. */
export async function writeBackup(
  file: string,
  sealed: Uint8Array | undefined,
  fill: (unfinished: string) => Promise<void>,
  check: (backup: Backup) => Promise<void> = async () => {},
): Promise<void> {
  const unfinished = `${file}.unfinished`;
  const leftovers = ['', '-wal', '-shm', '-journal', '.lock'].map((end) => `${unfinished}${end}`);
  const removeLeftovers = (): void => {
    for (const leftover of leftovers) rmSync(leftover, { force: true });
  };
  using cleanup = new DisposableStack();
  cleanup.adopt(process.umask(0o077), (mask) => process.umask(mask));
  cleanup.defer(claim(file, `${unfinished}-claim`));
  removeLeftovers();
  cleanup.defer(removeLeftovers);
  const createdMs = Date.now();
  await fill(unfinished);
  finish(unfinished, sealed, createdMs);
  await appendChecksum(unfinished);
  await peekBackup(unfinished, check);
  inheritPermissions(unfinished, file);
  syncInode(unfinished);
  renameSync(unfinished, file);
  syncDirectory(dirname(file));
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
    throw new OperatorError({
      problem: `another backup is being written to ${file}`,
      fix: 'wait for it to finish',
    });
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
    throw new OperatorError({
      problem: `${resolve(from)} does not exist or is not accessible to this user`,
      fix,
    });
  }
  const sizeOf = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const timer = setInterval(() => progress?.(sizeOf(to), sizeOf(from)), PROGRESS_MS);
  try {
    await once(new Worker(COPY_WORKER, { workerData: { from, to, busyMs: BUSY_MS } }), 'exit');
  } catch (error) {
    // Throws if the source is unreadable, which SQLite reports as it does an unwritable copy.
    closeSync(openSync(from, 'r'));
    throw explainSqlite(/malformed|not a database/.test(String(error)) ? from : to, error);
  } finally {
    clearInterval(timer);
  }
}

/** Verifies a backup, and calls `use` with it. Rejects with an OperatorError if it is unusable. */
export async function readBackup<T>(file: string, use: (backup: Backup) => Promise<T>): Promise<T> {
  const existing = statSync(file, { throwIfNoEntry: false });
  // SQLite needs random access.
  if (file === '-' || existing?.isFIFO() || existing?.isSocket()) {
    throw new OperatorError({
      problem: 'a backup cannot be read from a pipe',
      fix: 'save it to a file first',
    });
  }
  if (existing === undefined) throw new OperatorError(`${file} does not exist`);
  if (!existing.isFile() || fileType(file) === 'other') {
    throw new StoreError('foreign', `${file} is not an Akamu backup`);
  }
  const corrupted = (reason: string) =>
    new OperatorError({ problem: `${file} is corrupted (${reason})`, fix: 'use another backup' });
  if (hasChecksum(file) && !(await matchesChecksum(file))) throw corrupted('wrong checksum');
  using database = connectSqlite(file, BUSY_MS);
  const damage = findDamage(database);
  if (damage !== undefined) throw corrupted(damage);
  const version = versionOf(database);
  if (version > NEWEST_VERSION) {
    throw newerSchema(file, version, NEWEST_VERSION, 'restore it with the version that wrote it');
  }
  return await use(backupIn(database, file));
}

/** Like `readBackup`, without verifying anything. */
export async function peekBackup<T>(file: string, use: (backup: Backup) => Promise<T>): Promise<T> {
  using database = connectSqlite(file, BUSY_MS);
  return await use(backupIn(database, file));
}

/** Goes by the header alone. A node keeps its database in WAL mode, which a backup never is in. */
export function fileType(file: string): 'backup' | 'database' | 'other' {
  const header = Buffer.alloc(HEADER.length);
  using opened = openFile(file, 'r');
  readSync(opened.fd, header);
  if (header.readUInt32BE(HEADER.applicationId) !== APPLICATION_ID) return 'other';
  return header[HEADER.writeVersion] === 2 ? 'database' : 'backup';
}

function finish(file: string, sealed: Uint8Array | undefined, createdMs: number): void {
  using database = connectSqlite(file, BUSY_MS);
  // A single file, with no WAL next to it.
  database.exec('PRAGMA journal_mode = DELETE');
  const damage = findDamage(database);
  if (damage !== undefined) {
    throw new OperatorError({
      problem: `the database is corrupted (${damage}), so no backup was made`,
      fix: 'back up another node, or restore this one',
    });
  }
  // The database may have begun as a copy of a backup.
  database.exec('DROP TABLE IF EXISTS sealed_files');
  database.exec('DROP TABLE IF EXISTS backup_info');
  database.exec('CREATE TABLE backup_info (created_ms INTEGER NOT NULL)');
  database.prepare('INSERT INTO backup_info VALUES (?)').run(createdMs);
  if (sealed === undefined) return;
  database.exec('CREATE TABLE sealed_files (base64 TEXT NOT NULL)');
  database
    .prepare('INSERT INTO sealed_files VALUES (?)')
    .run(Buffer.from(sealed).toString('base64'));
}

/** The value in one of the tables that only a backup has; undefined if it lacks that table. */
function valueIn(database: SqliteConnection, table: 'sealed_files' | 'backup_info'): unknown {
  const find = database.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?');
  return find.get(table) && database.prepare(`SELECT * FROM ${table}`).get()?.[0];
}

/** Why a restore from this database would fail, or would be incomplete. */
function findDamage(database: SqliteConnection): string | undefined {
  const first = (sql: string) => database.prepare(sql).all()[0]?.[0];
  try {
    const state = first('PRAGMA quick_check(1)');
    if (state !== 'ok') return String(state);
    if (first(`SELECT 1 FROM meta WHERE key = '${UNFINISHED}'`)) return 'a restore was interrupted';
    const key = first("SELECT kind || ' ' || id FROM records WHERE NOT json_valid(fields) LIMIT 1");
    return key === undefined ? undefined : `${key} is unreadable`;
  } catch (error) {
    return errorMessage(error);
  }
}

function backupIn(database: SqliteConnection, file: string): Backup {
  const next = database.prepare('SELECT kind FROM records WHERE kind > ? ORDER BY kind LIMIT 1');
  const byKey = database.prepare(
    'SELECT kind, id, origin, seq, fields FROM records WHERE kind = ? AND id = ?',
  );
  const sealed = valueIn(database, 'sealed_files');
  const createdMs = valueIn(database, 'backup_info');
  const path = resolve(file);
  const inode = inodeOf(file);
  const isChecksummed = hasChecksum(file);
  const isCopyable = isChecksummed && versionOf(database) === NEWEST_VERSION;
  return {
    file,
    // The next backup may have replaced the file since it was verified.
    copyable: () =>
      isCopyable && inodeOf(path) === inode ? { file: path, pages: pagesIn(database) } : undefined,
    sealed: sealed === undefined ? undefined : Buffer.from(String(sealed), 'base64'),
    createdMs: createdMs === undefined ? undefined : Number(createdMs),
    hasChecksum: isChecksummed,
    count: (sql, values = []) => Number(database.prepare(sql).get(...values)?.[0]),
    load: async (keys) =>
      keys.map(({ kind, id }) => {
        const row = byKey.get(kind, id) as FoundRow | undefined;
        return row && rowToRecord(...row);
      }),
    meta: async () => database.prepare('SELECT key, value FROM meta').all() as [string, string][],
    kindAfter: async (kind) => next.get(kind)?.[0] as string | undefined,
    select: async (selection) => {
      const { sql, parameters } = selectionQuery(selection);
      return database.prepare(sql).all(...parameters) as FoundRow[];
    },
  };
}

/** In the order of the file, which is much faster to read than that of the keys. */
function* pagesIn(database: SqliteConnection): Generator<CopiedRow[]> {
  const after = database.prepare(`SELECT ${RECORD_COLUMNS}, owner, name, state, expires_ms, rowid
    FROM records WHERE rowid > ? ORDER BY rowid LIMIT ${PAGE_RECORDS}`);
  let page = after.all(-Infinity);
  while (page.length > 0) {
    yield page.map((row) => row.slice(0, -1)) as CopiedRow[];
    page = after.all(Number(page.at(-1)!.at(-1)));
  }
}
