// Nonces of nodes that do not take requests, since they are of an older version: the issuer is asked
// to spend the nonce, and answers with a verdict and with what the asker lacks, so a client finds here
// what it has just made there.
// Invariant: a request runs only after the issuer said `spent`.
// Never here: the issuer's side (spend.ts), what a nonce looks like (web/nonce.ts), transport.

import type { Input } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { encodeRequest } from '../crdt/delta.ts';
import { syncRequest } from '../crdt/receive.ts';
import type { Dot, RecordKey } from '../crdt/record.ts';
import { vectorOf } from '../crdt/replica.ts';
import { covers, isOrigin, isSeq } from '../crdt/version-vector.ts';
import type { Gossip, PeerResult } from '../gossip/gossip.ts';
import { takePage } from '../gossip/session.ts';
import { isJsonObject, type Json } from '../lib/json.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { problem } from '../web/problem.ts';
import { newsKey } from './forwarding.ts';

interface Wait {
  readonly kind: 'wait';
  readonly key: RecordKey;
  readonly ms: number;
}

/** Has a request's nonce spent by its issuer. Returns what to wait for; throws badNonce. */
export function redeem(
  tx: Transaction,
  cluster: Gossip,
  nonce: string,
  issuer: string,
): Wait | undefined {
  const { memory } = tx;
  const { redemption, waited } = memory;
  if (redemption === 'done') return undefined;
  if (redemption === undefined) return ask(tx, cluster, nonce, issuer);
  memory.waited = false;
  const awaited = redemption === 'asked' ? verdictOf(tx) : redemption;
  memory.redemption = awaited;
  const { upTo, untilMonoMs } = awaited;
  const isHere = upTo === null || covers(vectorOf(tx.replica), upTo);
  const leftMs = untilMonoMs - tx.now.monoMs;
  const isPatient = redemption === 'asked' || !waited;
  if (!isHere && isPatient && leftMs > 0) {
    return { kind: 'wait', key: toldKey(awaited.issuer), ms: leftMs };
  }
  memory.redemption = 'done';
  return undefined;
}

function ask(tx: Transaction, cluster: Gossip, nonce: string, issuer: string): Wait {
  const { membership, vocabularies } = cluster;
  const { request = 0 } = tx.memory;
  const peer = membership.withIssuer(issuer);
  if (peer === undefined) throw problem('badNonce', 'the node that issued this nonce is unknown');
  cluster.errands++;
  // As in a round, but for the fetch from this peer that may be under way.
  const speech = vocabularies.of(peer).speech(tx.primitives.sha256);
  const ask = encodeRequest(syncRequest(tx.replica, ''), speech);
  tx.emit({ kind: 'redeem', request, peer, url: membership.urlOf(peer), nonce, ask });
  tx.memory.redemption = 'asked';
  return { kind: 'wait', key: newsKey(request), ms: LIMITS.relayMs };
}

/** What the issuer has said of the nonce. */
function verdictOf(tx: Transaction): {
  readonly issuer: string;
  readonly upTo: Dot | null;
  readonly untilMonoMs: number;
} {
  const { news } = tx.memory;
  if (news?.kind !== 'redeemed') {
    throw problem('badNonce', 'the node that issued this nonce is unreachable');
  }
  const said = readAnswer(news.answer);
  if (said?.verdict !== 'spent') throw problem('badNonce', plain(said?.verdict));
  tx.mark('a nonce was redeemed remotely');
  const untilMonoMs = tx.now.monoMs + LIMITS.coverageMs;
  return { issuer: news.from, upTo: said.upTo, untilMonoMs };
}

/** Merges what the issuer has sent along, and lets the request run on. */
export function takeRedemption(
  tx: Transaction,
  cluster: Gossip,
  { request, from, answer }: Extract<Input, { kind: 'redeemed' }>,
): PeerResult | undefined {
  tx.notify(newsKey(request));
  const page = readAnswer(answer)?.page;
  if (page === undefined) {
    tx.log('warn', 'gossip', 'peer sent an invalid nonce response', { peer: from });
  }
  if (page == null) return undefined;
  const exchanged = takePage(tx, cluster, from, page);
  if (exchanged.followUp === 'refuse') {
    tx.log('warn', 'gossip', 'peer sent invalid records with a nonce', { peer: from });
  }
  return { ...exchanged, name: from, isAnswer: false };
}

/** What requests wait for that need more of a peer's events: its next answer. */
export function toldKey(peer: string): RecordKey {
  return { kind: 'told', id: peer };
}

/** The reason comes from a peer and goes to a client: short, and of plain characters. */
function plain(reason: string = ''): string {
  return /^[\x20-\x7e]{1,120}$/.test(reason)
    ? reason
    : 'the node that issued this nonce rejected it';
}

/** Undefined when the answer makes no sense. */
function readAnswer(
  json: Json,
): { readonly verdict: string; readonly upTo: Dot | null; readonly page: Json } | undefined {
  const { verdicts, page } = isJsonObject(json) ? json : {};
  if (!Array.isArray(verdicts) || verdicts.length !== 1 || page === undefined) return undefined;
  const [said] = verdicts as readonly Json[];
  const { verdict, upTo } = isJsonObject(said) ? said : {};
  if (typeof verdict !== 'string') return undefined;
  if (upTo === null) return { verdict, upTo, page };
  if (!Array.isArray(upTo) || upTo.length !== 2) return undefined;
  const [origin, seq] = upTo as readonly Json[];
  return isOrigin(origin) && isSeq(seq) ? { verdict, upTo: { origin, seq }, page } : undefined;
}
