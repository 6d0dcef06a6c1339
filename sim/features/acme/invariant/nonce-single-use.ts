// Checks that a nonce is accepted at most once, and rejected only with cause (RFC 8555 §6.5).
// Detects: a second acceptance on any node; acceptance of a nonce that neither this process nor
// another node issued; badNonce for a fresh, unspent local nonce.
// A request forwarded to its object's creator carries a spent nonce. That nonce is good once on the
// creator, and once more on the forwarding node if the creator does not respond.
// Misses: which error was meant when a request has several; whether a peer could have been asked.

import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import type { Now } from '../../../../core/lib/time.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { headerOf, metadataOf, problemOf } from '../client/exchange-metadata.ts';

const INVARIANT = 'a nonce is valid exactly once';
const AGAIN = 'was accepted a second time';
/** Timestamps in nonces are whole seconds. */
const SECOND_MS = 1000;

/** Problems that only a handler reports, so they imply that the nonce was spent. */
const OF_HANDLERS: ReadonlySet<string> = new Set([
  'alreadyRevoked',
  'badCSR',
  'badRevocationReason',
  'invalidContact',
  'invalidProfile',
  'orderNotReady',
  'rejectedIdentifier',
  'unsupportedContact',
  'unsupportedIdentifier',
]);

interface Issued {
  /** How many were issued before it. */
  readonly number: number;
  readonly monoMs: number;
  /** A peer has forwarded a request with it. The network may deliver that request again. */
  wasRelayed?: true;
}

/** Cluster-wide nonce state. */
class Nonces {
  /** How many requests have carried each nonce so far, in whatever order they are decided. */
  readonly used = new Map<string, number>();
  readonly accepted = new Set<string>();
  /** Nonces accepted on forwarded requests, after the forwarding node had spent them. */
  readonly taken = new Set<string>();
  /** The process that issued each nonce. */
  readonly issuers = new Map<string, Book>();
}

/** Per-process nonce state. */
interface Book {
  readonly node: number;
  readonly id: string;
  issued: number;
  readonly fresh: Map<string, Issued>;
  /** Requests that have no answer yet. */
  readonly open: Map<number, Open>;
}

interface Open {
  readonly nonce: string;
  /** As of the request's arrival: a request may wait until its nonce is far outside the window. */
  readonly issued: Issued | undefined;
  /** The forwarding node says that it has spent the nonce. */
  readonly isSpent: boolean;
  /** The nonce was spent here and the request was forwarded. */
  isForwarded?: true;
}

export function nonceSingleUse(): Checker {
  const nonces = new Nonces();
  return {
    name: 'nonce-single-use',
    skipsIdleSteps: true,
    ...perProcess(
      ({ node, id }): Book => ({ node, id, issued: 0, fresh: new Map(), open: new Map() }),
      (book, step, world) => judge(nonces, book, step, world),
    ),
  };
}

function judge(
  nonces: Nonces,
  book: Book,
  { node, input, effects, now }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (input.kind === 'request' && input.web.method === 'POST') {
    const { nonce } = metadataOf(input.web);
    if (nonce !== undefined) {
      const isSpent = input.via?.isSpent === true;
      const issued = book.fresh.get(nonce);
      book.open.set(input.request, { nonce, issued, isSpent });
      if (input.via === undefined || issued?.wasRelayed)
        nonces.used.set(nonce, (nonces.used.get(nonce) ?? 0) + 1);
      else if (issued !== undefined) issued.wasRelayed = true;
    }
  }
  if (input.kind === 'abandon') book.open.delete(input.request);
  const found = (nonce: string, wrong: string) =>
    recordFinding(world, INVARIANT, node, nonce, `got the nonce ${nonce}, which ${wrong}`);
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'call' && effect.method === 'relay' && effect.body.isSpent) {
      const open = book.open.get(effect.request)!;
      open.isForwarded = true;
      if (nonces.accepted.has(open.nonce)) finding ??= found(open.nonce, AGAIN);
      nonces.accepted.add(open.nonce);
    }
    if (effect.kind !== 'respond') continue;
    const open = book.open.get(effect.request);
    book.open.delete(effect.request);
    // A forwarded response was checked on the node that produced it.
    if (effect.response.from !== undefined) continue;
    if (open !== undefined && !open.isForwarded) {
      const wrong = wrongWith(nonces, book, open, effect.response, now, world);
      if (wrong !== undefined) finding ??= found(open.nonce, wrong);
    }
    const nonce = headerOf(effect.response, 'Replay-Nonce');
    if (nonce === undefined) continue;
    nonces.issuers.set(nonce, book);
    book.fresh.set(nonce, { number: ++book.issued, monoMs: now.monoMs });
    if (book.fresh.size <= 2 * world.options.nonceWindow) continue;
    // Far outside the window, so treat it as never issued.
    const [oldest] = book.fresh.keys();
    book.fresh.delete(oldest!);
    nonces.used.delete(oldest!);
  }
  return finding;
}

function wrongWith(
  { used, accepted, taken, issuers }: Nonces,
  book: Book,
  { nonce, issued, isSpent }: Open,
  response: WebResponse,
  now: Now,
  world: WorldView,
): string | undefined {
  world.judged();
  const problem = problemOf(response);
  const issuer = issuers.get(nonce);
  if (problem === undefined || OF_HANDLERS.has(problem)) {
    const isForeign = issuer !== undefined && issuer.node !== book.node;
    if (issued === undefined && !isForeign) return 'was accepted, but this process never issued it';
    const before = isSpent ? taken : accepted;
    if (before.has(nonce)) return AGAIN;
    before.add(nonce);
    return undefined;
  }
  // history.ts judges the rejection of another node's nonce.
  if (problem !== 'badNonce' || issuer?.id !== book.id || (used.get(nonce) ?? 0) > 1)
    return undefined;
  if (world.excused('foreign-nonce', issuer !== book)) return undefined;
  // It was far outside the window.
  if (issued === undefined) return undefined;
  const isOut = issued.number + world.options.nonceWindow <= book.issued;
  const isOld = now.monoMs - issued.monoMs + SECOND_MS > ACME_LIMITS.nonceLifetimeMs;
  return isOut || isOld ? undefined : 'was refused, although it is fresh and was never used';
}
