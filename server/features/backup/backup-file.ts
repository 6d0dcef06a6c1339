// Copies a node's database, of any type, into a backup, and prepares a database to restore into.
// Invariant: no database is overwritten. Never here: the format (io/store/sql/sqlite-backup.ts).

import { existsSync, lstatSync, realpathSync, renameSync, statSync } from 'node:fs';
import type { Explanation } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { createNodeFile, type FormerPermissions } from '../../../io/files/ownership.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { Progress } from '../../../io/progress.ts';
import { COUNT_RECORDS, copyRecords, finishCopy, UNFINISHED } from '../../../io/store/copy.ts';
import { openSqlite } from '../../../io/store/sql/sqlite.ts';
import { type Backup, copySqlite, writeBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { isLocked } from '../../../io/store/sql/sqlite-open.ts';
import type { Store } from '../../../io/store/store.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { databaseLocation, openSnapshot, openStore } from '../../node/store.ts';

const SET_ASIDE = '.before-restore';

/** Saves a snapshot of the database. The node may be running. */
export async function backUp(
  database: DatabaseConfig,
  file: string,
  sealed: Uint8Array | undefined,
  progress?: Progress,
  check?: (backup: Backup) => Promise<void>,
): Promise<void> {
  const target = parseDatabaseUrl(database.url);
  if (target?.kind === 'memory') throw new OperatorError('cannot back up an in-memory database');
  const fill = async (unfinished: string): Promise<void> => {
    if (target?.kind === 'sqlite') return copySqlite(target.path, unfinished, progress);
    const source = await openSnapshot(database);
    const copy = await openSqlite(SCHEMA, unfinished);
    try {
      const total = progress && Number((await source.query(COUNT_RECORDS, []))[0]?.[0]);
      await copyRecords(SCHEMA, source, copy, (records) => progress?.(records, total!));
      await finishCopy(source, copy);
    } finally {
      await Promise.all([source.end(), copy.close()]);
    }
  };
  await writeBackup(file, sealed, fill, check);
}

/** Opens the database to restore into. An interrupted restore of the same backup is resumed. */
export async function emptyStore(
  database: DatabaseConfig,
  mark: string,
  isForced: boolean,
  former: FormerPermissions,
): Promise<{ readonly store: Store; readonly before: string | undefined }> {
  const store = await openForServer(database, former);
  const meta = await store.meta();
  if (meta.size === 0 || meta.get(UNFINISHED) === mark) return { store, before: undefined };
  await store.close();
  const refusal = replacementRefusal(database, isForced);
  if (refusal !== undefined) throw new OperatorError(refusal);
  const path = databaseLocation(database);
  // A remaining WAL means that the file is still open. That program would delete the new WAL.
  if (existsSync(`${path}-wal`)) {
    throw new OperatorError({
      problem: `${path} is in use by another program`,
      fix: 'stop that program first',
    });
  }
  const before = path + SET_ASIDE;
  renameSync(path, before);
  return { store: await openForServer(database, () => statSync(before)), before };
}

/** Why a database that is not empty cannot be set aside, if it cannot. */
export function replacementRefusal(
  database: DatabaseConfig,
  isForced: boolean,
): Explanation | undefined {
  const name = databaseLocation(database);
  const [problem, before] = [`${name} is not empty`, name + SET_ASIDE];
  if (parseDatabaseUrl(database.url)?.kind !== 'sqlite')
    return { problem, fix: 'rename or dump it, and create an empty one in its place' };
  if (isLocked(name)) return { problem: 'the node is running', fix: 'stop it first' };
  if (!isForced)
    return { problem, fix: `use --force to replace it and keep the old one as ${before}` };
  if (!existsSync(before)) return undefined;
  return { problem: `${before} from an earlier restore is in the way`, fix: 'move it away first' };
}

/** Creates SQLite's files first, so that they belong to the server's user. Its WAL follows suit. */
function openForServer(database: DatabaseConfig, former: FormerPermissions): Promise<Store> {
  const target = parseDatabaseUrl(database.url);
  if (target?.kind === 'sqlite') {
    const create = (path: string, like: FormerPermissions): void => {
      if (!lstatSync(path, { throwIfNoEntry: false }))
        createNodeFile({ path, content: '', mode: 0o600 }, like);
    };
    create(target.path, former);
    if (existsSync(target.path))
      create(`${realpathSync(target.path)}.lock`, () => statSync(target.path));
  }
  return openStore(SCHEMA, database, { mustExist: false });
}
