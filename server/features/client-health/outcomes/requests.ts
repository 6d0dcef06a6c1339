// Counts the requests that fail with a 5xx status, by route, and the orders that fail with
// `serverInternal`. Invariant: while no request on its route has failed, a success costs two lookups.

import { routeName } from '../../../../core/features/acme/routes.ts';
import type { Exchange } from './exchange.ts';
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

  noteExchange({ route, status, target, atMs, client, error }: Exchange): void {
    if (error === undefined) {
      this.#routes.get(route)?.pass(client().id, atMs);
      this.#routes.get(NO_ROUTE)?.pass(client().id, atMs);
      return;
    }
    if (status < 500) return;
    // Otherwise reads that succeed would hide writes that all fail outside their handlers.
    const name = route === NO_ROUTE ? (routeName(target) ?? NO_ROUTE) : route;
    const tally = this.#routes.getOrInsertComputed(name, () => new ClientTally());
    tally.fail(client().id, {
      atMs,
      cause: error.text,
      text: error.text,
      isTemporary: status === 503,
    });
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
}

function failingService(service: string, tally: ClientTally, nowMs: number): FailingService[] {
  tally.settle(nowMs);
  const run = tally.failingRun(THRESHOLD, nowMs);
  if (run === undefined) return [];
  const isBrief = run.lastMs - tally.failingSinceMs! < UNAVAILABLE_MS;
  const isTemporary = run.failures.every((failure) => failure.isTemporary);
  return isBrief && isTemporary ? [] : [{ service, ...run }];
}
