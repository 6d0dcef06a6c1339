// What a database records about its journals: its stamp, and one more local record.
// Invariant: both are in every backup, so a restored database says which journal it belongs to.

import { NO_EVENT, type RecordKey, type StoredRecord } from '../../../core/crdt/record.ts';
import { object, optional, string } from '../../../core/crdt/shape.ts';
import type { Lineage, Owner, Version } from '../../../core/runtime/journal-ancestry.ts';
import type { Store } from '../../../io/store/store.ts';
import { isVersion, STAMP, unboundedList, versionOf } from './lines.ts';
import { readStamp } from './stamped-store.ts';

const LINEAGE: RecordKey = { kind: 'journal.lineage', id: 'own' };
const isStored = object({
  database: string,
  host: optional(string),
  earlier: unboundedList(isVersion),
});

export const NO_LINEAGE: Lineage = { named: undefined, database: undefined, earlier: [] };

/** `host` is only for operators. */
export async function readLineage(
  database: Pick<Store, 'load'>,
): Promise<Lineage & { readonly host?: string | undefined }> {
  const { stamp } = await readStamp(database);
  const stored: unknown = (await database.load([LINEAGE]))[0]?.fields;
  // The ID is empty if the node has never been able to read its journal.
  const named = stamp?.journal ? versionOf(stamp) : undefined;
  return { ...NO_LINEAGE, ...(isStored(stored) && stored), named };
}

/** The same for a database that can only be searched by kind. */
export async function searchLineage(
  recordsOf: (kind: string) => Promise<readonly StoredRecord[]>,
): Promise<Lineage> {
  const rows = [...(await recordsOf(STAMP)), ...(await recordsOf(LINEAGE.kind))];
  const find = ({ kind, id }: RecordKey) => rows.find((row) => row.kind === kind && row.id === id);
  return readLineage({ load: async (keys) => keys.map(find) });
}

export function lineageRecord(
  { database, host }: Owner,
  earlier: readonly Version[],
): StoredRecord {
  const fields = { database, host, earlier: earlier.map((version) => ({ ...version })) };
  return { ...LINEAGE, fields, dot: NO_EVENT };
}
