// Composes the next batch: as many pending entries as fit in the last tile, and the voters for the
// batch after it. If only the voters change, the batch holds a null entry (MTC, Log Entries: any
// entry may be null).
// Invariant: no certificate is logged twice, because the writer has the whole log.

import { registerMember } from '../../crdt/fields.ts';
import type { First } from '../../crdt/lattice.ts';
import type { RecordKey } from '../../crdt/record.ts';
import { fromBase64 } from '../../lib/bytes.ts';
import type { Transaction } from './app.ts';
import { certificateEntry, nullEntry } from './entry.ts';
import { LOG_LIMITS } from './limits.ts';
import { batchCapacityAt } from './message.ts';
import type { LogReplica } from './replica.ts';
import { indexKey, loggedText, orderName, parseOrderName, serialAt } from './rows.ts';
import { needsEntry } from './scan.ts';
import { haveVotersChanged, nextVoters } from './voters.ts';
import type { Batch } from './votes.ts';

/** Undefined if none of the next candidates needs an entry. Those are then removed from the backlog. */
export function composeBatch(tx: Transaction, replica: LogReplica): Batch | undefined {
  const { log } = replica;
  const { size, backlog, orders, awaited, policy } = log;
  const nothing = loggedText({ serial: '', entry: nullEntry() });
  // MTC, Issuance Logs: the first entry is a null entry.
  const entries = size === 0 ? [nothing] : [];
  const capacity = batchCapacityAt(size);
  const remaining = capacity - entries.length;
  // An order's serial number is derived from its index. While an earlier log has used the next
  // serials, entries that do not need one go first.
  const start = size + entries.length;
  const isLate = takenFrom(tx, start, orders.first(remaining).length).size > 0;
  const taken = isLate ? takenFrom(tx, start, remaining) : new Set();
  const [first, second] = isLate ? [backlog, orders] : [orders, backlog];
  const soon = first.first(remaining);
  const names = [...soon, ...second.first(remaining - soon.length)];
  const indexKeys = names.map((name) => indexKey(policy.id, name));
  tx.need([...indexKeys, ...names.map(keyOf)]);
  const idle: string[] = [];
  // Reserve space for null entries used as padding.
  let left = LOG_LIMITS.logBatchLength - capacity * nothing.length;
  for (const [at, serial] of names.entries()) {
    const exists = tx.get(indexKeys[at]!.kind, indexKeys[at]!.id) !== undefined;
    const entry = exists ? undefined : entryOf(tx, serial);
    if (entry === undefined) {
      idle.push(serial);
      continue;
    }
    const text = loggedText({ serial, entry });
    left -= text.length;
    if (left < 0) break;
    if (parseOrderName(serial) !== undefined) {
      while (taken.has(size + entries.length)) entries.push(nothing);
    }
    if (entries.length === capacity) break;
    if (entries.push(text) >= LOG_LIMITS.logBatchEntries) break;
  }
  for (const name of idle) {
    backlog.remove(name);
    orders.remove(name);
    if (awaited.get(name) === undefined) awaited.delete(name);
  }
  const voters = nextVoters(replica);
  if (entries.length > 0) return { entries, voters };
  // Many may be in the log already, such as revoked certificates. The next call looks at the rest.
  if (idle.length > 0 && log.pendingCount > 0) return undefined;
  return haveVotersChanged(replica) ? { entries: [nothing], voters } : undefined;
}

/** Which of the `count` indexes from `index` on map to a serial that is already in use. */
function takenFrom(tx: Transaction, index: number, count: number): ReadonlySet<number> {
  const indexes = Array.from({ length: count }, (_, at) => index + at);
  tx.need(indexes.map((each) => keyOf(serialAt(each))));
  const taken = indexes.filter((each) => {
    return tx.get('certificate', serialAt(each))?.fields['made'] !== undefined;
  });
  return new Set(taken);
}

/** The record that an entry is built from. */
function keyOf(name: string): RecordKey {
  const order = parseOrderName(name);
  return order === undefined ? { kind: 'certificate', id: name } : { kind: 'order', id: order };
}

/** Undefined if the certificate has not fully arrived yet, or the order no longer needs it. */
function entryOf(tx: Transaction, name: string): Uint8Array | undefined {
  const { kind, id } = keyOf(name);
  const record = tx.get(kind, id);
  if (kind === 'order') {
    const { at, value } = (record?.fields['entry'] ?? {}) as Partial<First>;
    const isWanted = record?.fields['status'] === 'processing' && orderName(id, at!) === name;
    return isWanted ? fromBase64((value as { readonly entry: string }).entry) : undefined;
  }
  if (record === undefined || !needsEntry(record.fields)) return undefined;
  const der = registerMember(record, 'made', 'der') as string;
  return certificateEntry(tx.primitives.sha256, fromBase64(der)!);
}
