// Orders for Merkle Tree Certificates. The CA builds a log entry, the order record replicates it to
// the log's writer, and once the log is signed, the CA builds the certificate from the proof.
// Invariant: an order gets one entry, however often and on whichever nodes it is issued.

import { first } from '../../../crdt/lattice.ts';
import type { Draft, StoredRecord } from '../../../crdt/record.ts';
import { toBase64 } from '../../../lib/bytes.ts';
import type { LogProof } from '../../ca/issuance.ts';
import { caById } from '../../ca/policy.ts';
import { tilesOf } from '../../issuance-log/append.ts';
import { LOG_CA, type LogOrder, type SignedLog } from '../../issuance-log/contract.ts';
import { inclusionProof } from '../../issuance-log/proof.ts';
import { logOf } from '../../issuance-log/replica.ts';
import { indexKey, orderName, parseOrderName, readIndex } from '../../issuance-log/rows.ts';
import type { Context, Transaction } from '../app.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { ORDER } from '../records/kinds.ts';
import { caOf, orderSpec } from '../records/records.ts';

/** An order with the inclusion proof that its certificate needs. */
export interface ProvenOrder {
  readonly order: Draft;
  readonly proof: LogProof;
}

/**
 * Whether an order needs the issuance log while this node has no replica of it. Such an order waits
 * for a node that has one, until it expires.
 */
export function needsAbsentLog({ now }: Transaction, policy: Policy, order: Draft): boolean {
  const spec = orderSpec(order);
  // If the log was never enabled, an ordinary CA may have the same id.
  const isOfLog = caOf(spec) === LOG_CA && !caById(policy, LOG_CA)?.chainPem;
  return isOfLog && policy.log === undefined && now.wallMs < spec.expiresMs;
}

/** Queues the entry, if any, of an order that was just written or merged. */
export function noteEntry(
  node: Context,
  { id, fields }: Pick<StoredRecord, 'id' | 'fields'>,
): void {
  const entry = ORDER.stored({ fields }, 'entry');
  if (entry === undefined || ORDER.read({ fields }, 'status') !== 'processing') return;
  logOf(node)?.log.enqueueOrder(orderName(id, entry.at), node.now.monoMs);
}

/** Queues the entry of an order that this node is issuing. Returns an error detail on failure. */
export function awaitEntry(tx: Transaction, order: Draft, entry: string): string | undefined {
  const logReplica = logOf(tx.node);
  if (logReplica === undefined) return 'the issuance log is disabled';
  // Use the CSR's timestamp, so that a merge keeps the entry that matches the winning CSR.
  const { at } = ORDER.stored(order, 'csr')!;
  const name = orderName(order.id, at);
  const { kind, id } = indexKey(logReplica.log.policy.id, name);
  const found = tx.get(kind, id);
  if (ORDER.stored(order, 'entry')?.at !== at) {
    tx.put(ORDER, order.id, { entry: first(at, { entry }) });
  }
  logReplica.log.awaitOrder(name, found && readIndex(found), tx.now.monoMs);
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
  const logReplica = logOf(tx.node);
  if (logReplica?.log.policy.id !== log) return;
  const { awaited } = logReplica.log;
  const proven: ProvenOrder[] = [];
  const all = [...awaited].flatMap(([name, index]) => {
    const at = subtrees.findIndex(({ start, end }) => {
      return index !== undefined && start <= index && index < end;
    });
    return at < 0 ? [] : [{ name, place: index, at }];
  });
  const done = all.slice(0, ACME_LIMITS.provenOrders);
  // Load them in one batch: each cache miss would restart the transaction.
  tx.need(done.map(({ name }) => ({ kind: 'order', id: parseOrderName(name)! })));
  for (const { name, place, at } of done) {
    const order = tx.get('order', parseOrderName(name)!);
    if (order === undefined || ORDER.read(order, 'status') !== 'processing') continue;
    if (orderName(order.id, ORDER.stored(order, 'csr')!.at) !== name) continue;
    const { start, end } = subtrees[at]!;
    const inclusion = inclusionProof(tilesOf(tx, log), place!, { start, end }).map(toBase64);
    const proof = { place: place!, start, end, inclusion, signature: signatures[at]! };
    proven.push({ order, proof });
    tx.mark('an order got its inclusion proof');
  }
  // Before `awaited` changes: a cache miss after that would lose these orders.
  use(proven);
  for (const { name } of done) awaited.delete(name);
}
