// Redeems nonces of legacy peers, which do not accept forwarded requests. The issuer spends the
// nonce and returns a verdict with the delta that this node lacks, so the client can read its own
// writes. The issuer's side is in redeem-issuer.ts, and the nonce format in web/nonce.ts.
// Invariant: a request runs only after the issuer has responded `spent`.

import type { Dot, RecordKey } from '../../../crdt/record.ts';
import { vectorOf } from '../../../crdt/replica.ts';
import { covers, isOrigin, isSeq } from '../../../crdt/version-vector.ts';
import type { Gossip } from '../../../gossip/gossip.ts';
import { isJsonObject, type Json } from '../../../lib/json.ts';
import { slot } from '../../../runtime/context.ts';
import { syncKey } from '../../../runtime/node.ts';
import type { CallEnded } from '../../../runtime/peer-call.ts';
import type { Memory } from '../../../runtime/transaction.ts';
import type { RedeemCall, Transaction } from '../app.ts';
import { ACME_LIMITS } from '../limits.ts';
import { problem } from '../web/problem.ts';
import { endCall, progressOf, startCall } from './forwarding.ts';

interface Wait {
  readonly kind: 'wait';
  readonly key: RecordKey;
  readonly ms: number;
}

/** The request runs once this node has the issuer's write `upTo`, or on timeout. */
interface Spent {
  readonly issuer: string;
  readonly upTo: Dot | null;
  readonly untilMonoMs: number;
}

const stateOf = slot((_: Memory): { redemption?: 'asked' | Spent | 'done' } => ({}));

/** Has a request's nonce spent by its issuer. Returns what to wait for; throws badNonce. */
export function redeem(
  tx: Transaction,
  cluster: Gossip,
  request: number,
  nonce: string,
  issuer: string,
): Wait | undefined {
  const { memory } = tx;
  const state = stateOf(memory);
  const { waited } = memory;
  const { redemption } = state;
  if (redemption === 'done') return undefined;
  if (redemption === undefined) return requestRedemption(tx, cluster, request, nonce, issuer);
  memory.waited = false;
  const awaited = redemption === 'asked' ? verdictOf(tx) : redemption;
  state.redemption = awaited;
  const { upTo, untilMonoMs } = awaited;
  const isHere = upTo === null || covers(vectorOf(tx.replica), upTo);
  const leftMs = untilMonoMs - tx.now.monoMs;
  const isPatient = redemption === 'asked' || !waited;
  if (!isHere && isPatient && leftMs > 0) {
    return { kind: 'wait', key: syncKey(awaited.issuer), ms: leftMs };
  }
  state.redemption = 'done';
  return undefined;
}

function requestRedemption(
  tx: Transaction,
  { membership }: Gossip,
  request: number,
  nonce: string,
  issuer: string,
): Wait {
  const peer = membership.withIssuer(issuer);
  if (peer === undefined) throw problem('badNonce', 'the node that issued this nonce is unknown');
  const ask = tx.gossip({ kind: 'piggyback-start', peer })!;
  const url = membership.urlOf(peer);
  const body = { nonces: [nonce], ask };
  stateOf(tx.memory).redemption = 'asked';
  return startCall(tx, { kind: 'call', method: 'redeem', request, peer, url, body });
}

/** The issuer's verdict. Throws badNonce unless the nonce was spent. */
function verdictOf(tx: Transaction): Spent {
  const { ended } = progressOf(tx.memory);
  if (ended?.method !== 'redeem' || 'why' in ended) {
    throw problem('badNonce', 'the node that issued this nonce is unreachable');
  }
  const response = readAnswer(ended.answer);
  if (response?.verdict !== 'spent') throw problem('badNonce', plain(response?.verdict));
  tx.mark('a nonce was redeemed remotely');
  const untilMonoMs = tx.now.monoMs + ACME_LIMITS.coverageMs;
  return { issuer: ended.from, upTo: response.upTo, untilMonoMs };
}

/** Merges the delta that the issuer has sent along, and lets the request continue. */
export function receiveRedemption(tx: Transaction, ended: CallEnded<RedeemCall, Json>): void {
  endCall(tx, ended);
  if ('why' in ended) return;
  const { from } = ended;
  const page = readAnswer(ended.answer)?.page;
  if (page === undefined)
    tx.log('warn', 'gossip', 'peer sent an invalid nonce response', { peer: from });
  else if (page !== null) tx.gossip({ kind: 'piggyback-response', from, page });
}

/** A peer's reason is passed on to the client, so allow only short, printable ASCII. */
function plain(reason: string = ''): string {
  return /^[\x20-\x7e]{1,120}$/.test(reason)
    ? reason
    : 'the node that issued this nonce rejected it';
}

/** Undefined if the response is malformed. */
function readAnswer(
  json: Json,
): { readonly verdict: string; readonly upTo: Dot | null; readonly page: Json } | undefined {
  const { verdicts, page } = isJsonObject(json) ? json : {};
  if (!Array.isArray(verdicts) || verdicts.length !== 1 || page === undefined) return undefined;
  const [entry] = verdicts as readonly Json[];
  const { verdict, upTo } = isJsonObject(entry) ? entry : {};
  if (typeof verdict !== 'string') return undefined;
  if (upTo === null) return { verdict, upTo, page };
  if (!Array.isArray(upTo) || upTo.length !== 2) return undefined;
  const [origin, seq] = upTo as readonly Json[];
  return isOrigin(origin) && isSeq(seq) ? { verdict, upTo: { origin, seq }, page } : undefined;
}
