// Counts the requests that fail with a 5xx status, by route, and the orders that fail with
// `serverInternal`. Invariant: while no request on its route has failed, a success costs two lookups.

import { hash } from 'node:crypto';
import { routeName } from '../../../../core/features/acme/routes.ts';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import { claimsOf, problemDetail } from '../http/unverified.ts';
import { ClientTally, type FailingRun, shorten, type Threshold } from './tally.ts';

export interface FailingService extends FailingRun {
  /** Such as "orders" or "crl requests". */
  readonly service: string;
}

const THRESHOLD: Threshold = { clients: 3, share: 1 / 4 };
/** A 503 asks the client to try again. Those of a restart or a burst end sooner than this. */
export const UNAVAILABLE_MS = 20_000;
/** The route of a response that no handler made, as under overload. */
const NO_ROUTE = 'none';

export class RequestOutcomes {
  /** Only the routes that have failures. Their names come from a fixed table. */
  readonly #routes = new Map<string, ClientTally>();
  readonly #orders = new ClientTally();
  readonly #senderOf: (request: ObservedRequest) => string;

  constructor(senderOf: (request: ObservedRequest) => string) {
    this.#senderOf = senderOf;
  }

  noteResponse(request: ObservedRequest, response: ObservedResponse, nowMs: number): void {
    const { status, route } = response;
    if (status < 400) {
      this.#routes.get(route)?.pass(this.#clientOf(request), nowMs);
      this.#routes.get(NO_ROUTE)?.pass(this.#clientOf(request), nowMs);
      return;
    }
    if (status < 500) return;
    // Otherwise reads that succeed would hide writes that all fail outside their handlers.
    const name = route === NO_ROUTE ? (routeName(request.target) ?? NO_ROUTE) : route;
    const tally = this.#routes.get(name) ?? new ClientTally();
    this.#routes.set(name, tally);
    const text = shorten(errorText(response));
    const isTemporary = status === 503;
    tally.fail(this.#clientOf(request), { atMs: nowMs, cause: text, text, isTemporary });
  }

  /** This node has signed an order's certificate, or failed to with an internal error. */
  noteOrder(account: string, error: string | undefined, atMs: number): void {
    const text = error && shorten(error);
    if (text === undefined) this.#orders.pass(account, atMs);
    else this.#orders.fail(account, { atMs, cause: text, text });
  }

  /** The one that fails the most clients comes first. */
  failing(nowMs: number): readonly FailingService[] {
    const found = failingService('orders', this.#orders, nowMs);
    for (const [route, tally] of this.#routes) {
      const service = route === NO_ROUTE ? 'requests' : `${route} requests`;
      found.push(...failingService(service, tally, nowMs));
      if (tally.failingSinceMs === undefined) this.#routes.delete(route);
    }
    return found.sort((a, b) => b.failures.length - a.failures.length);
  }

  /** Accounts tell clients apart even behind a proxy. Hashed, because the client chose its length. */
  #clientOf(request: ObservedRequest): string {
    return hash('sha256', claimsOf(request.body).signer ?? this.#senderOf(request));
  }
}

function failingService(service: string, tally: ClientTally, nowMs: number): FailingService[] {
  tally.settle(nowMs);
  const run = tally.failingRun(THRESHOLD, nowMs);
  if (run === undefined) return [];
  const isBrief = run.lastMs - tally.failingSinceMs! < UNAVAILABLE_MS;
  const isTemporary = run.failures.every((failure) => failure.isTemporary);
  return isBrief && isTemporary ? [] : [{ service, ...run }];
}

export function errorText({ status, body, reason, from }: ObservedResponse): string {
  const text = reason ?? problemDetail(body) ?? String(body).trim();
  return `${status} ${text}${from === undefined ? '' : ' (from another node)'}`;
}
