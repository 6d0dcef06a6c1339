// Orders whose certificate comes out of the issuance log (Merkle Tree Certificates): the CA says what has
// to be in the log, the order's record takes that to whoever writes the log, and once the log is signed,
// the CA makes the certificate of the proof.
// Invariant: an order gets one entry, however often and by whomever its certificate is asked for.

import type { Context, Transaction } from '../contract/akamu.ts';
import type { LogProof } from '../contract/issuance.ts';
import { LIMITS } from '../contract/limits.ts';
import { LOG_CA, type LogOrder, type SignedLog } from '../contract/log.ts';
import { caById, type Policy } from '../contract/policy.ts';
import { type First, first } from '../crdt/lattice.ts';
import type { Draft, Record } from '../crdt/record.ts';
import { tilesOf } from '../issuance-log/append.ts';
import { inclusionProof } from '../issuance-log/proof.ts';
import { logOf } from '../issuance-log/replica.ts';
import { orderIn, orderName, placeKey, placeOf } from '../issuance-log/rows.ts';
import { toBase64 } from '../lib/bytes.ts';
import { caOf, orderSpec } from '../object/records.ts';

/** The certificate of an order can be asked for again, with this. */
export interface ProvenOrder {
  readonly order: Draft;
  readonly proof: LogProof;
}

/**
 * Whether the certificate of an order comes out of a log that this node does not keep, or not now: then it
 * waits for one that does. One that has expired waits no longer.
 */
export function isForKeepers({ now }: Transaction, policy: Policy, order: Draft): boolean {
  const made = orderSpec(order);
  // Where there has never been a log, a CA of its own can have that name.
  const isOfLog = caOf(made) === LOG_CA && !caById(policy, LOG_CA)?.chainPem;
  return isOfLog && policy.log === undefined && now.wallMs < made.expiresMs;
}

/** An order record was written, or came: its entry may have to get into the log. */
export function noteEntry(node: Context, { id, fields }: Pick<Record, 'id' | 'fields'>): void {
  if (fields['entry'] === undefined || fields['status'] !== 'processing') return;
  logOf(node)?.log.lacksOrder(orderName(id, (fields['entry'] as First).at), node.now.monoMs);
}

/** Has an entry written for an order of this node. Returns why that cannot be. */
export function awaitEntry(tx: Transaction, order: Draft, entry: string): string | undefined {
  const keeper = logOf(tx.node);
  if (keeper === undefined) return 'the issuance log is disabled';
  // The stamp of the CSR: whichever CSR a merge keeps, its entry is kept too.
  const { at } = order.fields['csr'] as First;
  const name = orderName(order.id, at);
  const { kind, id } = placeKey(keeper.log.policy.id, name);
  const found = tx.get(kind, id);
  if ((order.fields['entry'] as First | undefined)?.at !== at) {
    tx.put('order', order.id, { entry: first(at, { entry }) });
  }
  keeper.log.awaitOrder(name, found && placeOf(found), tx.now.monoMs);
  return undefined;
}

/**
 * Passes this node's orders whose entries were just signed to `use`, and then stops awaiting them. If
 * there are too many, the log is signed again for the rest.
 */
export function takeProvenOrders(
  tx: Transaction,
  { log, subtrees }: LogOrder,
  { signatures }: SignedLog,
  use: (orders: readonly ProvenOrder[]) => void,
): void {
  const keeper = logOf(tx.node);
  if (keeper?.log.policy.id !== log) return;
  const { awaited } = keeper.log;
  const proven: ProvenOrder[] = [];
  const all = [...awaited].flatMap(([name, place]) => {
    const at = subtrees.findIndex(({ start, end }) => {
      return place !== undefined && start <= place && place < end;
    });
    return at < 0 ? [] : [{ name, place, at }];
  });
  const done = all.slice(0, LIMITS.provenOrders);
  // At once: each that is not warm would begin all of this anew.
  tx.need(done.map(({ name }) => ({ kind: 'order', id: orderIn(name)! })));
  for (const { name, place, at } of done) {
    const order = tx.get('order', orderIn(name)!);
    const csr = order?.fields['csr'] as First | undefined;
    const isCurrent =
      order?.fields['status'] === 'processing' && orderName(order.id, csr!.at) === name;
    if (!isCurrent) continue;
    const { start, end } = subtrees[at]!;
    const inclusion = inclusionProof(tilesOf(tx, log), place!, { start, end }).map(toBase64);
    const proof = { place: place!, start, end, inclusion, signature: signatures[at]! };
    proven.push({ order, proof });
    tx.mark('the log proved the entry of an order');
  }
  // Before `awaited` changes: a cache miss after that would lose these orders.
  use(proven);
  for (const { name } of done) awaited.delete(name);
}
