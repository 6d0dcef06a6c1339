// When a revocation list is made and which number it gets (RFC 5280 §5): a new one when something
// was revoked since the last, or when half its life is over, at the moment somebody asks.
//
// The number of a list is a counter followed by 32 bits that name its maker (§5.2.3). The counter
// is replicated, and a new list's is above every one the node knows of: so at each node, and from
// any list to one that was made in knowledge of it, numbers grow. Nodes that do not know of each
// other's lists, for a moment or in a partition, can order one with the same counter; the numbers
// differ all the same, and either list holds what its maker knew to be revoked. Once they have met
// the next list, at whichever node, has a greater number than both and all entries of both.
//
// Invariant: the number of a list is durable before the list is seen, and only grows.

import type { Transaction } from '../contract/akamu.ts';
import { LIMITS } from '../contract/limits.ts';
import type { CaPolicy } from '../contract/policy.ts';
import { CLOCK_GRACE_MS } from '../lib/time.ts';
import { slot } from '../runtime/context.ts';
import type { Memory } from '../runtime/transaction.ts';
import { answer, type Outcome, waitFor } from '../web/answer.ts';
import { problem } from '../web/problem.ts';
import { askedCa } from './ca-certificates.ts';
import type { CrlCache } from './crl-cache.ts';
import type { Call } from './request.ts';
import { crlsOf } from './state.ts';

/** The number of the CRL that a request waits for. */
const waitingOf = slot((_: Memory): { number?: number } => ({}));

/** GET /ca/crl: a list that was ordered after everything the asker may have seen. */
export function revocationList(call: Call): Outcome {
  const { tx } = call;
  const [lists, waiting] = [crlsOf(tx.node), waitingOf(tx.memory)];
  const ca = askedCa(call);
  const list = lists.current(ca.id);
  const { wallMs } = tx.now;
  // One that begins later is from before the clock was set back.
  const isInTime = list !== undefined && list.thisUpdateMs <= wallMs && wallMs < list.renewAtMs;
  const isFresh = isInTime && !list.stale;
  const awaited = waiting.number;
  const isGood = isFresh || (awaited !== undefined && list !== undefined && list.number >= awaited);
  if (isGood && list.der !== undefined) {
    return answer(200, {
      body: list.der,
      contentType: 'application/pkix-crl',
      // What a cache holds is asked after each time: a revocation is never hidden, and costs no copy.
      headers: { 'Cache-Control': 'no-cache', ETag: `"${list.number}-${tagOf(tx)}"` },
    });
  }
  if (tx.memory.waited) {
    throw problem('serverInternal', 'the CRL is not ready yet', { status: 503 });
  }
  // One list at a time: a newer one begun now would take away what earlier askers wait for.
  const isUnderWay = list !== undefined && list.der === undefined;
  if (!isGood && !isUnderWay) order(tx, ca, lists);
  if (isGood || !isUnderWay) waiting.number = lists.current(ca.id)!.number;
  return waitFor('crl', ca.id, LIMITS.finalizeWaitMs);
}

/** Takes in a list that was signed, and wakes who waits for it. */
export function concludeList(tx: Transaction, ca: string, number: number, der: Uint8Array): void {
  crlsOf(tx.node).finish(ca, number, der);
  tx.notify({ kind: 'crl', id: ca });
}

function order(tx: Transaction, ca: CaPolicy, lists: CrlCache): void {
  const { number: before, shown: stored } = tx.get('crl', ca.id)?.fields ?? {};
  const last = lists.current(ca.id);
  const shown = last === undefined ? stored : last.thisUpdateMs;
  // Unix seconds survive a lost database.
  const next = Math.max(Number(before ?? 0) + 1, Math.floor(tx.now.wallMs / 1000));
  const number = Math.min(next, Number.MAX_SAFE_INTEGER);
  const nowMs = tx.now.wallMs;
  const thisUpdateMs = nowMs - CLOCK_GRACE_MS;
  tx.put('crl', ca.id, { number, ...(shown !== undefined && { shown }) });
  lists.begin(ca.id, {
    number,
    thisUpdateMs,
    renewAtMs: nowMs + Math.floor(ca.crlNextUpdateMs / 2),
  });
  tx.emit({
    kind: 'build-crl',
    ca: ca.id,
    number,
    tag: tagOf(tx),
    // Older versions did not note it, but their numbers are seconds.
    shownMs: Number(shown ?? Number(before ?? 0) * 1000),
    thisUpdateMs,
    nextUpdateMs: nowMs + ca.crlNextUpdateMs,
  });
}

/** 32 bits of the origin, which is this process: not even a copy of this database has them. */
function tagOf({ primitives, replica }: Transaction): number {
  const bytes = primitives.sha256(`crl number/${replica.origin}`).subarray(0, 4);
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
