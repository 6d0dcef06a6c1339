// Spends this node's nonces on behalf of a legacy peer that received them, and sends it what it lacks.
// Invariant: a nonce is reported as `spent` at most once, however often the input is run.
// Never here: the other side (redeem.ts).

import type { Json } from '../../../lib/json.ts';
import { slot } from '../../../runtime/context.ts';
import type { IncomingCall } from '../../../runtime/peer-call.ts';
import type { Memory } from '../../../runtime/transaction.ts';
import type { RedeemCall, Transaction } from '../app.ts';
import { ACME_LIMITS } from '../limits.ts';
import { noncesOf } from '../web/nonce.ts';

const verdictsOf = slot((_: Memory): Json[] => []);

export function answerRedemption(
  tx: Transaction,
  { exchange, from, body: { nonces, ask } }: IncomingCall<RedeemCall>,
): void {
  const { membership } = tx.node.gossip ?? {};
  if (membership === undefined || membership.isStopped || membership.removed.has(from)) return;
  const verdicts = verdictsOf(tx.memory);
  if (tx.memory.isFirstAttempt) verdicts.push(...nonces.map((nonce) => spend(tx, nonce)));
  const limits = { records: ACME_LIMITS.redemptionRecords, bytes: ACME_LIMITS.redemptionBytes };
  const page = tx.gossip({ kind: 'piggyback-request', from, ask, limits })!;
  tx.emit({ kind: 'reply', exchange, page: { verdicts, page } });
}

/** `upTo` is the last write that the peer must have before it serves the request. */
function spend({ node, now, replica }: Transaction, nonce: string): Json {
  const nonces = noncesOf(node);
  const reading = nonces.read(nonce, now.monoMs);
  if (!reading.ok) return { verdict: reading.reason, upTo: null };
  nonces.spend(reading.counter);
  // The position counts writes that turned out to change nothing.
  const seq = Math.min(nonces.positionOf(nonce), replica.seq);
  return { verdict: 'spent', upTo: seq === 0 ? null : [replica.origin, seq] };
}
