// Decides when to build a CRL and how to number it (RFC 5280 §5). A CRL is built on demand, if a
// certificate was revoked since the last one or half of its lifetime has passed.
//
// A CRL number is a counter followed by 32 bits that identify its creator (§5.2.3). The counter is
// replicated, and a new CRL's counter exceeds all that the node knows of, so numbers increase on
// each node and in causal order. Nodes that have not seen each other's CRLs, briefly or in a
// partition, can use the same counter. The numbers still differ, and each CRL lists the revocations
// its creator knew of. After they sync, the next CRL on any node has a higher number than both, and
// all their entries.
//
// While the signer is unavailable, the last signed CRL is served until its nextUpdate.
// Invariant: a CRL number is durable before the CRL is served, and never decreases.

import { toBase64Url } from '../../../lib/bytes.ts';
import { CRL_LABEL, pemBlock } from '../../../lib/pem.ts';
import { CLOCK_GRACE_MS } from '../../../lib/time.ts';
import { slot } from '../../../runtime/context.ts';
import type { Memory } from '../../../runtime/transaction.ts';
import { type CaPolicy, idsOf } from '../../ca/policy.ts';
import type { Transaction } from '../app.ts';
import {
  hasOutage,
  isBackingOff,
  noteSignerFailed,
  noteSignerWorks,
} from '../issuance/signer-outage.ts';
import { ACME_LIMITS } from '../limits.ts';
import { CRL } from '../records/kinds.ts';
import type { Call } from '../request.ts';
import { crlsOf } from '../state.ts';
import { answer, type Outcome, waitFor } from '../web/answer.ts';
import { problem, RETRY_SOON } from '../web/problem.ts';
import { requestedCa } from './ca-certificates.ts';
import type { CrlCache } from './crl-cache.ts';

/** By CA, the number of the CRL that a request waits for. */
const waitingOf = slot((_: Memory) => new Map<string, number>());

/** GET /ca/crl: one issuer's CRL, in DER. */
export function revocationList(call: Call): Outcome {
  const { tx } = call;
  const ca = requestedCa(call);
  const list = freshCrl(tx, ca);
  if (list === undefined) return waitForBuilds(tx, [ca]);
  return crlAnswer(list.der, 'application/pkix-crl', `${list.number}-${tagOf(tx)}`);
}

/**
 * GET /ca/crl.pem: all CRLs needed to check a CA's certificates up to the root, in the one file
 * that nginx, HAProxy and OpenSSL expect. A re-keyed CA has a CRL for each unexpired issuer.
 */
export function chainCrls(call: Call): Outcome {
  const { tx, policy } = call;
  const { id, successorOf: configured = id } = requestedCa(call);
  const all = policy.cas.filter((ca) => (ca.successorOf ?? ca.id) === configured);
  const unexpired = all.filter(({ validUntilMs }) => tx.now.wallMs < validUntilMs);
  const issuers = unexpired.length > 0 ? unexpired : all;
  const lists = issuers.map((ca) => freshCrl(tx, ca));
  const pending = issuers.filter((_, index) => lists[index] === undefined);
  if (pending.length > 0) return waitForBuilds(tx, pending);
  const ofRoots = rootCrlsOf(issuers);
  const blocks = [
    ...issuers.map((ca) => crlsOf(tx.node).pem(ca.id)),
    ...ofRoots.map((base64) => pemBlock(CRL_LABEL, base64)),
  ];
  const numbers = issuers.map((ca, index) => `${ca.id}/${lists[index]!.number}`);
  const etag = toBase64Url(tx.primitives.sha256([tagOf(tx), ...numbers, ...ofRoots].join(' ')));
  return crlAnswer(blocks.join(''), 'application/x-pem-file', etag);
}

/** Verifiers use only a key's newest CRL, so a root that also issues has just its complete one here. */
function rootCrlsOf(issuers: readonly CaPolicy[]): readonly string[] {
  const issuingKeys = issuers.map(({ keyHashes }) => keyHashes[0]);
  const others = issuers.filter(({ rootCrlKey = '' }) => !issuingKeys.includes(rootCrlKey));
  return [...new Set(others.flatMap(({ rootListDer }) => rootListDer ?? []))];
}

/** Caches must revalidate, so they never hide a revocation. The ETag keeps that cheap. */
function crlAnswer(body: Uint8Array | string, contentType: string, etag: string): Outcome {
  const headers = { 'Cache-Control': 'no-cache', ETag: `"${etag}"` };
  return answer(200, { body, contentType, headers });
}

/**
 * A CRL that was requested after every revocation the client may have seen. Undefined if it has
 * to be built; throws 503 if that has failed or took too long.
 */
function freshCrl(
  tx: Transaction,
  ca: CaPolicy,
): { readonly number: number; readonly der: Uint8Array } | undefined {
  const lists = crlsOf(tx.node);
  const list = lists.current(ca.id);
  const { wallMs } = tx.now;
  if (list?.der !== undefined && isRecentEnough(tx, ca))
    return { number: list.number, der: list.der };
  if (tx.memory.waited ? hasOutage(tx.node, ca.id) : isBackingOff(tx.node, ca.id)) {
    const last = lists.lastSigned(ca.id);
    if (last?.der === undefined || wallMs < last.thisUpdateMs || last.nextUpdateMs <= wallMs) {
      throw problem('serverInternal', 'the CRL cannot be signed right now', RETRY_SOON);
    }
    tx.mark('the last CRL was served without a signer');
    return { number: last.number, der: last.der };
  }
  if (tx.memory.waited) {
    throw problem('serverInternal', 'the CRL is not ready yet', RETRY_SOON);
  }
  return undefined;
}

/** Whether the latest CRL, signed or not, can answer this request. */
function isRecentEnough(tx: Transaction, ca: CaPolicy): boolean {
  const list = crlsOf(tx.node).current(ca.id);
  if (list === undefined) return false;
  if (list.number >= (waitingOf(tx.memory).get(ca.id) ?? Infinity)) return true;
  const { wallMs } = tx.now;
  // A `thisUpdate` in the future means that the clock was set back.
  const isInTime = list.thisUpdateMs <= wallMs && wallMs < list.renewAtMs;
  const isComplete = !list.stale && idsOf(ca).every((id) => list.ids.includes(id));
  return isInTime && isComplete && list.revokedCaCount === ca.revokedCaCount;
}

/**
 * Orders the CRLs that are needed, and waits for the first. Nothing may fail or restart the handler
 * after an order: the cache would wait forever for a build that was never started.
 */
function waitForBuilds(tx: Transaction, issuers: readonly CaPolicy[]): Outcome {
  const lists = crlsOf(tx.node);
  tx.need(issuers.flatMap(idsOf).map((id) => ({ kind: 'crl', id })));
  for (const ca of issuers) {
    const list = lists.current(ca.id);
    // One build at a time: starting another would discard the CRL that earlier requests wait for.
    const isInProgress = list !== undefined && list.der === undefined;
    if (!isInProgress) order(tx, ca, lists);
    else if (!isRecentEnough(tx, ca)) continue;
    waitingOf(tx.memory).set(ca.id, lists.current(ca.id)!.number);
  }
  return waitFor('crl', issuers[0]!.id, ACME_LIMITS.finalizeWaitMs);
}

/** Caches a signed CRL and wakes the requests that wait for it. */
export function concludeCrl(tx: Transaction, ca: string, number: number, der: Uint8Array): void {
  noteSignerWorks(tx.node, ca);
  crlsOf(tx.node).finish(ca, number, der);
  tx.notify({ kind: 'crl', id: ca });
}

/** Wakes the requests that wait for a CRL that could not be signed. */
export function abandonCrl(
  tx: Transaction,
  { ca, number }: { readonly ca: string; readonly number: number },
): void {
  noteSignerFailed(tx.node, ca);
  crlsOf(tx.node).abandon(ca, number);
  tx.notify({ kind: 'crl', id: ca });
}

/** Using Unix seconds keeps numbers increasing even if the database is lost. */
export function nextCrlCounter(stored: number | undefined, nowMs: number): number {
  return Math.min(Math.max((stored ?? 0) + 1, Math.floor(nowMs / 1000)), Number.MAX_SAFE_INTEGER);
}

function order(tx: Transaction, ca: CaPolicy, lists: CrlCache): void {
  const record = tx.get('crl', ca.id) ?? { fields: {} };
  const before = CRL.read(record, 'number');
  const last = lists.current(ca.id);
  const shown = last === undefined ? CRL.read(record, 'shown') : last.thisUpdateMs;
  // RFC 5280 §5.2.3: the numbers of one issuer increase, whichever ID it had.
  const counters = idsOf(ca).map((id) => CRL.stored(tx.get('crl', id), 'number') ?? 0);
  const number = nextCrlCounter(Math.max(...counters), tx.now.wallMs);
  const nowMs = tx.now.wallMs;
  const thisUpdateMs = nowMs - CLOCK_GRACE_MS;
  // A CRL does not outlast its issuer's certificate, unless that has already expired.
  const leftMs = ca.validUntilMs - nowMs;
  const lifetimeMs = Math.min(ca.crlNextUpdateMs, leftMs > 0 ? leftMs : Infinity);
  tx.put(CRL, ca.id, { number, ...(shown !== undefined && { shown }) });
  lists.begin(ca.id, {
    ids: idsOf(ca),
    number,
    thisUpdateMs,
    revokedCaCount: ca.revokedCaCount,
    renewAtMs: nowMs + Math.floor(lifetimeMs / 2),
    nextUpdateMs: nowMs + lifetimeMs,
  });
  tx.emit({
    kind: 'build-crl',
    ca: ca.id,
    ...(ca.aliases && { aliases: ca.aliases }),
    number,
    tag: tagOf(tx),
    // Older versions did not store this, but their CRL numbers are Unix seconds.
    shownMs: shown ?? (before ?? 0) * 1000,
    thisUpdateMs,
    nextUpdateMs: nowMs + lifetimeMs,
  });
}

/** 32 bits derived from the origin, which differs even between copies of the same database. */
function tagOf({ primitives, replica }: Transaction): number {
  const bytes = primitives.sha256(`crl number/${replica.origin}`).subarray(0, 4);
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
