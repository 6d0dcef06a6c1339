// What the issuer of nonces does for a node of an older version that has got them: each is spent once.
// Invariant: of a nonce `spent` is said once, however often the input is run, and never when it was
// spent before.
// Never here: the asker's side (redeem.ts).

import type { Input } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { decodeRequest, encodeDelta } from '../crdt/delta.ts';
import { serve } from '../crdt/serve.ts';
import type { Gossip, PeerResult } from '../gossip/gossip.ts';
import { LOST, viewOf } from '../gossip/session.ts';
import { IN_FULL } from '../gossip/vector-codec.ts';
import type { Json } from '../lib/json.ts';
import type { Transaction } from '../runtime/transaction.ts';
import type { NonceBook } from '../web/nonce.ts';

type Asked = Extract<Input, { kind: 'redeem-asked' }>;

/** What this node says of a nonce of its own. */
interface Spent {
  readonly verdict: string;
  /** How far the asker has to be before it goes on. */
  readonly upTo: Json;
}

/**
 * Spends the nonces, and tells the asker what it lacks. What it says of itself is heard like any ask,
 * so that nobody hands it again what it has.
 */
export function answerRedemption(
  tx: Transaction,
  { page: pageLimits, membership, vocabularies }: Gossip,
  nonces: NonceBook,
  asked: Asked,
): PeerResult | undefined {
  const { exchange, from, ask: json } = asked;
  if (membership.isRemoved || membership.removed.has(from)) return undefined;
  // Once, however often this has to be run for the rows of the page.
  const spent = (tx.memory.note ??= asked.nonces.map((nonce) => {
    return spend(tx, nonces, nonce);
  })) as readonly Spent[];
  const verdicts = spent as unknown as Json;
  const vocabulary = vocabularies.of(from);
  const listener = vocabulary.listen(tx.primitives.sha256);
  const ask = decodeRequest(json, listener);
  const limits = {
    records: Math.min(pageLimits.records, LIMITS.redemptionRecords),
    bytes: Math.min(pageLimits.bytes, LIMITS.redemptionBytes),
  };
  const page = ask && serve(tx.instant, viewOf(tx), { ...ask, scan: null }, limits);
  const speech = vocabulary.speech(tx.primitives.sha256, listener.named);
  const said = listener.isLost ? IN_FULL : page ? encodeDelta(page, speech) : null;
  tx.emit({ kind: 'reply', exchange, page: { verdicts, page: said } });
  const peer = { name: from, isAnswer: false };
  if (listener.isLost) return { ...LOST, ...peer };
  if (ask === undefined) return undefined;
  const { vector: seen, clockMs, origin } = ask;
  return { seen, clockMs, origin: origin ?? undefined, followUp: 'rest', ...peer };
}

function spend(tx: Transaction, nonces: NonceBook, nonce: string): Spent {
  const reading = nonces.read(nonce, tx.now.monoMs);
  if (!reading.ok) return { verdict: reading.reason, upTo: null };
  nonces.spend(reading.counter);
  // A write that came to nothing was counted ahead, and made no event.
  const seq = Math.min(nonces.positionOf(nonce), tx.replica.seq);
  return { verdict: 'spent', upTo: seq === 0 ? null : [tx.replica.origin, seq] };
}
