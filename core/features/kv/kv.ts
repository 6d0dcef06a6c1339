// A replicated key-value store with named leases: the smallest complete module. It is the worked
// example in docs/internals/topics/common-changes.md, and the simulator's `kv` workload. The server
// does not include it.
//
// A key is an observed-remove set of records, because the ID of a deleted record is never reused. A
// put adds a record, and a put or delete removes the records that it has seen. Concurrent puts all
// survive until the next write, and a get returns the one with the latest timestamp.

import { compareText } from '../../crdt/canonical.ts';
import { field, kind } from '../../crdt/kind.ts';
import { first } from '../../crdt/lattice.ts';
import { keyOf, type StoredRecord } from '../../crdt/record.ts';
import { matching, text } from '../../crdt/shape.ts';
import { acquire } from '../../runtime/leases.ts';
import type { Module } from '../../runtime/module.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';

const isKey = matching(/^[\w.-]{1,64}$/);
/** Even if JSON escapes every character, a value of this length fits in its field. */
const MAX_VALUE_LENGTH = 16_384;
/** Records of one key that are read. More than one exists only after concurrent puts. */
const MAX_RECORDS = 128;
const INVALID = refusal(
  'invalid_request',
  'invalid key or value',
  `use 1 to 64 letters, digits, ".", "_" or "-" as the key, and up to ${MAX_VALUE_LENGTH} characters as the value`,
);

export const ENTRY = kind('kv-entry', {
  fields: { key: field.first(isKey), value: field.first(text) },
  journal: 'never',
  isDeletable: true,
  // A tombstone has no key, so it is not found by name.
  columns: (fields): { name: string | undefined } => ({ name: ENTRY.read({ fields }, 'key') }),
});

export const kv = {
  kinds: [ENTRY],
  commands: {
    'kv-get': { run: get, isAcknowledged: true },
    'kv-put': { run: put, isAcknowledged: true },
    'kv-delete': { run: remove, isAcknowledged: true },
    'kv-lease': { run: lease },
  },
  // An expired lease needs no action: the next node to ask takes it over.
  leases: { kv: null },
} satisfies Module;

export interface Named {
  readonly key: string;
}

function get(tx: Transaction, { key }: Named) {
  if (!isKey(key)) return INVALID;
  const writtenAt = (row: StoredRecord): string => ENTRY.stored(row, 'value')!.at;
  const [latest] = [...rowsOf(tx, key)].sort((a, b) => compareText(writtenAt(b), writtenAt(a)));
  return done({ value: (latest && ENTRY.read(latest, 'value')) ?? null });
}

function put(tx: Transaction, { key, value }: Named & { readonly value: string }) {
  if (!isKey(key) || !text(value) || value.length > MAX_VALUE_LENGTH) return INVALID;
  const at = tx.timestamp();
  // The next dot is unique in the cluster, and so is an ID made from it.
  const id = `${tx.replica.origin}:${tx.replica.seq + 1}`;
  // Written first, so that peers receive the new value before the old one's tombstone.
  tx.create(ENTRY, id, { key: first(at, key), value: first(at, value) });
  return remove(tx, { key });
}

function remove(tx: Transaction, { key }: Named) {
  if (!isKey(key)) return INVALID;
  // The rows are as old as their load, so skip those that have been deleted since.
  const current = tx.records(rowsOf(tx, key).map(keyOf));
  const ids = current.flatMap((record) =>
    record && ENTRY.read(record, 'value') !== undefined ? [record.id] : [],
  );
  for (const id of ids) tx.delete(ENTRY, id);
  return done({ existed: ids.length > 0 });
}

/** Claims or renews a lease. The holder keeps it by asking again within the TTL. */
function lease(tx: Transaction, { key }: Named) {
  if (!isKey(key)) return INVALID;
  const outcome = acquire(tx, `kv/${key}`);
  if (outcome === 'taken over') tx.mark('a lease was taken over');
  return done({ isHeld: outcome === 'held' });
}

/** The live records of a key, as they were stored when the command arrived. */
function rowsOf(tx: Transaction, key: string): readonly StoredRecord[] {
  return tx.select({ kind: ENTRY.name, name: key, limit: MAX_RECORDS });
}
