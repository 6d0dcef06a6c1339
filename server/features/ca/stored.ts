// Reads what the database holds about the CAs: the files that were added, and the records.

import { existsSync } from 'node:fs';
import type { Record } from '../../../core/crdt/record.ts';
import { CA_FILE, type CaFile, isFileInUse, readCaFile } from '../../../core/features/ca/files.ts';
import {
  CA_CHAIN,
  CA_ISSUER,
  CA_REVOCATION,
  type CaRecords,
  readCaRecords,
} from '../../../core/features/ca/records.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { Store } from '../../../io/store/store.ts';
import { recordsWhere } from '../../api/find.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { scanRecords } from '../../node/scan-records.ts';
import { openReader } from '../../node/store.ts';

export interface StoredCas {
  readonly files: readonly CaFile[];
  readonly records: CaRecords;
}

export function readStoredCas(store: Pick<Store, 'select'>): Promise<StoredCas> {
  return readAll(async (kind) => {
    const found: Record[] = [];
    for await (const record of scanRecords(store, kind)) found.push(record);
    return found;
  });
}

/** The same for a stopped node, without creating, locking or migrating its database. */
export async function peekStoredCas(database: DatabaseConfig): Promise<StoredCas> {
  const stored = await peek(database, (reader) => readAll((kind) => recordsWhere(reader, kind)));
  return stored ?? readAll(async () => []);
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

async function readAll(read: (kind: string) => Promise<readonly Record[]>): Promise<StoredCas> {
  const files = (await read(CA_FILE.name)).filter(isFileInUse).map(readCaFile);
  // This runs every second, and most CAs have no files.
  const kinds = files.length === 0 ? [CA_REVOCATION] : [CA_REVOCATION, CA_ISSUER, CA_CHAIN];
  const records: (readonly Record[])[] = [];
  for (const { name } of kinds) records.push(await read(name));
  return { files, records: readCaRecords(records.flat()) };
}
