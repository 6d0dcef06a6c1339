// Held journal entries are not in the data, but this node does not serve what they withdraw. A handler
// that would grant access repeats its check on the records as they would be after a replay.
// Invariant: such a check only refuses. Nothing that it reads is ever written.

import { joinFields } from '../crdt/merge.ts';
import { type Draft, keyOf, type RecordKey } from '../crdt/record.ts';
import { planReplay } from './journal.ts';
import type { Transaction } from './transaction.ts';

export interface HeldPolicy {
  /** The held entries that can refuse a request, by kind and ID. Absent if there are none. */
  readonly held?: ReadonlyMap<string, ReadonlyMap<string, readonly Draft[]>>;
}

export type Records = Pick<Transaction, 'get' | 'need' | 'now' | 'primitives'>;

export function heldEntries(tx: Transaction, kind: string): readonly Draft[] {
  return [...(heldOf(tx)?.get(kind)?.values() ?? [])].flat();
}

/** The records after a replay of the held entries with these keys; undefined if there are none. */
export function afterHeld(tx: Transaction, keys: readonly RecordKey[]): Records | undefined {
  const entries = keys.flatMap(({ kind, id }) => heldOf(tx)?.get(kind)?.get(id) ?? []);
  if (entries.length === 0) return undefined;
  const { now, primitives, replica } = tx;
  const writes = planReplay(replica.schema, entries, tx.records(entries.map(keyOf)), now.wallMs);
  const get = (kind: string, id: string): Draft | undefined => {
    let record = tx.get(kind, id);
    for (const { fields } of writes.filter((each) => each.kind === kind && each.id === id)) {
      record = { kind, id, fields: joinFields(replica.schema, kind, record?.fields ?? {}, fields) };
    }
    return record;
  };
  return { get, need: (...wanted) => tx.need(...wanted), now, primitives };
}

function heldOf({ policy }: Transaction): HeldPolicy['held'] {
  return (policy as HeldPolicy).held;
}
