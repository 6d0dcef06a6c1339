// Counts the requests that fail with a 5xx status, by route, and the orders that fail with
// `serverInternal`. Invariant: while no request on its route has failed, a success costs two lookups.

import { hash } from 'node:crypto';
import { timestampMs, timestampNode } from '../../../../core/crdt/hlc.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { ORDER } from '../../../../core/features/acme/records/kinds.ts';
import { orderSpec } from '../../../../core/features/acme/records/records.ts';
import { routeName } from '../../../../core/features/acme/routes.ts';
import { sanitizeLine } from '../../../../io/printable.ts';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import { claimedSigner, problemDetail } from '../http/unverified.ts';
import { parseFailure } from '../queries/problems.ts';
import { ClientTally, type FailingRun, isRecent, type Threshold } from './tally.ts';

declare module '../../../health/check.ts' {
  interface CheckContext {
    readonly requestOutcomes: RequestOutcomes;
  }
}

export interface FailingService extends FailingRun {
  /** Such as "orders" or "crl requests". */
  readonly service: string;
}

const THRESHOLD: Threshold = { clients: 3, share: 1 / 4 };
/** A 503 asks the client to try again. Those of a restart or a burst end sooner than this. */
export const UNAVAILABLE_MS = 20_000;
const UNAVAILABLE = '503';
/** The route of a response that no handler made, as under overload. */
const NO_ROUTE = 'none';
const MAX_CHARACTERS = 300;

export class RequestOutcomes {
  /** Only the routes that have failures. Their names come from a fixed table. */
  readonly #routes = new Map<string, ClientTally>();
  readonly #orders = new ClientTally();
  readonly #isReady: () => boolean;
  readonly #senderOf: (request: ObservedRequest) => string;

  constructor(isReady: () => boolean, senderOf: (request: ObservedRequest) => string) {
    this.#isReady = isReady;
    this.#senderOf = senderOf;
  }

  noteResponse(request: ObservedRequest, response: ObservedResponse, nowMs: number): void {
    const { status, route } = response;
    if (status < 400) {
      this.#routes.get(route)?.pass(this.#clientOf(request), nowMs);
      this.#routes.get(NO_ROUTE)?.pass(this.#clientOf(request), nowMs);
      return;
    }
    // A node that is not ready is expected to refuse clients, and has a finding of its own.
    if (status < 500 || !this.#isReady()) return;
    // Otherwise reads that succeed would hide writes that all fail outside their handlers.
    const name = route === NO_ROUTE ? (routeName(request.target) ?? NO_ROUTE) : route;
    const tally = this.#routes.get(name) ?? new ClientTally();
    this.#routes.set(name, tally);
    const text = sanitizeLine(errorText(response), MAX_CHARACTERS);
    tally.fail(this.#clientOf(request), { atMs: nowMs, cause: text, text });
  }

  /** An order can fail after its request has ended, so its record is the only evidence. */
  noteRecord(record: StoredRecord, self: string, nowMs: number): void {
    if (record.kind !== ORDER.name) return;
    const status = ORDER.read(record, 'status');
    const finalizedAt = ORDER.stored(record, 'csr')?.at;
    if (finalizedAt === undefined || !isRecent(timestampMs(finalizedAt), nowMs)) return;
    // A single node takes no leases.
    if ((ORDER.read(record, 'owner')?.node ?? timestampNode(finalizedAt)) !== self) return;
    const { account } = orderSpec(record);
    if (status === 'valid') this.#orders.pass(account, nowMs);
    const error = status === 'invalid' ? parseFailure(ORDER.read(record, 'error')) : null;
    if (error?.type !== 'serverInternal') return;
    const text = sanitizeLine(error.detail, MAX_CHARACTERS);
    this.#orders.fail(account, { atMs: nowMs, cause: text, text });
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
    return hash('sha256', claimedSigner(request.body) ?? this.#senderOf(request));
  }
}

function failingService(service: string, tally: ClientTally, nowMs: number): FailingService[] {
  tally.settle(nowMs);
  const run = tally.failingRun(THRESHOLD, nowMs);
  if (run === undefined) return [];
  const isBrief = run.lastMs - tally.failingSinceMs! < UNAVAILABLE_MS;
  const isTemporary = run.failures.every(({ cause }) => cause.startsWith(UNAVAILABLE));
  return isBrief && isTemporary ? [] : [{ service, ...run }];
}

/** Starts with the status. */
function errorText({ status, body, reason, from }: ObservedResponse): string {
  const text = reason ?? problemDetail(body) ?? String(body).trim();
  return `${status} ${text}${from === undefined ? '' : ' (from another node)'}`;
}
