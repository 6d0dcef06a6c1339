// Compares a page of journal entries with the data of a running node, and puts them in force.
// Invariant: a comparison writes nothing, and applying entries never removes a current member.

import { joinFields } from '../../crdt/merge.ts';
import { type Draft, isLocal, keyOf, keyText } from '../../crdt/record.ts';
import { NODE } from '../../gossip/members/descriptor.ts';
import {
  hasExpired,
  keysToCompare,
  missingPart,
  planReplay,
  type Withdrawal,
} from '../../runtime/journal.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { audit } from './events.ts';
import { summarize } from './withdrawals.ts';

/** Each entry needs room for three records in the cache. */
interface Page {
  readonly entries: readonly Draft[];
}

/** The entries that it does not mention are in force. */
export interface Comparison {
  readonly withdrawals: readonly Withdrawal[];
  /**
   * The keys of the entries that withdraw nothing now, but may later: their object has expired by this
   * node's clock, or is an operator that only a peer may still have.
   */
  readonly dormant: readonly string[];
}

export function compareEntries(tx: Transaction, { entries }: Page) {
  const current = new Set(unexpired(tx, entries).map(keyText));
  const { writes, withdrawals: all } = missingIn(tx, entries);
  const withdrawals = all.filter(({ entry }) => current.has(entry));
  const dormant = new Set([
    ...all.map(({ entry }) => entry),
    ...writes.filter(({ noun }) => noun === undefined).map(({ entry }) => keyText(entry)),
  ]);
  for (const { entry } of withdrawals) dormant.delete(entry);
  return done<Comparison>({ withdrawals, dormant: [...dormant] });
}

export function applyEntries(tx: Transaction, { entries }: Page, by: string | undefined) {
  tx.need(entries.map(keyOf));
  const allowed = unexpired(tx, entries).filter((entry) => !mayRemoveMember(tx, entry));
  const { writes, withdrawals } = missingIn(tx, allowed);
  // A local lock would hide a withdrawal that can replicate once its operator has been downloaded.
  const awaitsData = tx.node.gossip?.awaitsData(tx) === true;
  for (const { kind, id, fields } of writes) {
    if (awaitsData && isLocal({ kind })) continue;
    const stored = tx.get(kind, id)?.fields ?? {};
    tx.write({ kind, id }, joinFields(tx.replica.schema, kind, stored, fields));
  }
  if (withdrawals.length > 0) {
    audit(tx, { kind: 'journal-replayed', reapplied: summarize(withdrawals), by });
  }
  return done({ withdrawals });
}

export function isNodeRemoval({ kind }: Draft): boolean {
  return kind === NODE.name;
}

/** That takes `akamu node remove`, with its own checks. */
function mayRemoveMember(tx: Transaction, entry: Draft): boolean {
  if (!isNodeRemoval(entry)) return false;
  const { gossip, options } = tx.node;
  if (tx.unready !== undefined || entry.id === options.node) return true;
  // A node that runs without gossip for now would replicate the removal later.
  return gossip?.membership.members.has(entry.id) || tx.stored(keyOf(entry)) !== undefined;
}

function unexpired({ replica, now }: Transaction, entries: readonly Draft[]): readonly Draft[] {
  return entries.filter((entry) => !hasExpired(replica.schema, entry, now.wallMs));
}

function missingIn(tx: Transaction, entries: readonly Draft[]) {
  const { schema } = tx.replica;
  const keys = entries.map(keyOf);
  // As of time 0, so that a clock that is ahead cannot make an entry look as if it were in force.
  const planned = planReplay(schema, entries, tx.records(keys), 0);
  tx.need([...keys, ...keysToCompare(planned)]);
  return missingPart(schema, planned, (key) => tx.stored(key));
}
