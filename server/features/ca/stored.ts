// Reads what the database holds about the CAs: the files that were added, and the records.

import { existsSync } from 'node:fs';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { CA_FILE, type CaFile, isFileInUse, readCaFile } from '../../../core/features/ca/files.ts';
import {
  CA_CHAIN,
  CA_ISSUER,
  CA_REVOCATION,
  type CaRecords,
  NO_CA_RECORDS,
  readCaRecords,
} from '../../../core/features/ca/records.ts';
import {
  CA_SUBORDINATE,
  readSubordinates,
  type Subordinate,
} from '../../../core/features/ca/subordinates.ts';
import type { Lineage } from '../../../core/runtime/journal-ancestry.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import { recordsWhere } from '../../api/find.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { searchLineage } from '../../node/journal/lineage.ts';
import { type ChangeSource, QueryCache } from '../../node/query-cache.ts';
import { scanRecords } from '../../node/scan-records.ts';
import { openReader } from '../../node/store.ts';

export interface StoredCas {
  readonly files: readonly CaFile[];
  readonly records: CaRecords;
  readonly subordinates: readonly Subordinate[];
}

/** All that the loader needs from a node's database. The metadata is not replicated. */
export interface CaDatabase extends StoredCas {
  readonly metadata: ReadonlyMap<string, string>;
  /** For a stopped node, which journals its next start will replay. */
  readonly lineage?: Lineage;
}

export const EMPTY_DATABASE: CaDatabase = {
  files: [],
  records: NO_CA_RECORDS,
  subordinates: [],
  metadata: new Map(),
};

/** How SQLite, PostgreSQL and MariaDB report that no node has started on a database yet. */
const NO_TABLES = /no such table|meta" does not exist|meta' doesn't exist/;
const RECORD_KINDS = [CA_REVOCATION, CA_ISSUER, CA_CHAIN];

/** The files that were added to a CA under any of its IDs. Of two equal ones, the earlier counts. */
export function filesUnder(ids: readonly string[], files: readonly CaFile[]): readonly CaFile[] {
  const own = files.filter(({ ca }) => ids.includes(ca));
  const newestFirst = own.sort((a, b) => b.atMs - a.atMs || (a.ca < b.ca ? -1 : 1));
  return [...new Map(newestFirst.map((file) => [file.pem, file])).values()];
}

/** Reads from a running node, but queries its database only after a change or a restart. */
export class StoredCasCache {
  readonly #cache = new QueryCache<StoredCas>([CA_FILE, CA_SUBORDINATE, ...RECORD_KINDS]);

  read(node: ChangeSource): Promise<StoredCas> {
    return this.#cache.read(node, {}, (previous) => previous ?? readStoredCas(node.records));
  }
}

export function readStoredCas(store: Pick<Store, 'select'>): Promise<StoredCas> {
  return readAll((kind) => Array.fromAsync(scanRecords(store, kind)));
}

/** For a stopped node, without creating, locking or migrating its database. Rejects with a StoreError. */
export async function peekCaDatabase(database: DatabaseConfig): Promise<CaDatabase> {
  const read = async (reader: Reader): Promise<CaDatabase> => {
    const metadata = await readMetadata(reader);
    const recordsOf = (kind: string) => recordsWhere(reader, kind);
    return { ...(await readAll(recordsOf)), metadata, lineage: await searchLineage(recordsOf) };
  };
  try {
    return (await peek(database, read)) ?? EMPTY_DATABASE;
  } catch (error) {
    if (error instanceof StoreError && NO_TABLES.test(error.message)) return EMPTY_DATABASE;
    throw error;
  }
}

/** Reads from this host's database; undefined if it has none. Rejects with a StoreError. */
export async function peek<T>(
  database: DatabaseConfig,
  read: (reader: Reader) => Promise<T>,
): Promise<T | undefined> {
  const target = parseDatabaseUrl(database.url);
  if (target?.kind === 'memory' || (target?.kind === 'sqlite' && !existsSync(target.path))) {
    return undefined;
  }
  const reader = openReader(database);
  try {
    return await read(reader);
  } finally {
    await reader.close();
  }
}

export async function readMetadata(reader: Reader): Promise<ReadonlyMap<string, string>> {
  // MariaDB accepts the reserved word `key` only after a table name.
  const rows = await reader.rows('SELECT meta.key, value FROM meta');
  return new Map(rows.map(([key, value]) => [String(key), String(value)]));
}

async function readAll(
  read: (kind: string) => Promise<readonly StoredRecord[]>,
): Promise<StoredCas> {
  const files = (await read(CA_FILE.name)).filter(isFileInUse).map(readCaFile);
  const kinds = files.length === 0 ? [CA_REVOCATION] : RECORD_KINDS;
  const records: (readonly StoredRecord[])[] = [];
  for (const { name } of kinds) records.push(await read(name));
  const subordinates = readSubordinates(await read(CA_SUBORDINATE.name));
  return { files, records: readCaRecords(records.flat()), subordinates };
}
