// Keeps track of the clients that this node has turned away: who, from where and why. They go to
// the audit log, and the latest stay in memory for the findings (checks/clients.ts).
// Invariant: whatever clients send, memory and the rate of audit entries are bounded, and anonymous
// requests cannot use up the entries of orders that policy has denied.

import { putLatest } from '../../../core/lib/bounded-map.ts';
import { clientEvent, defineEvents, type Report } from '../../../core/lib/event.ts';
import type { Sender } from '../../../core/lib/sender.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { type LogRate, RateLimitedLog } from '../../../io/peer/rate-limited-log.ts';
import { isEnrollment, type Stop } from './outcomes/attempts.ts';
import { type Client, type Exchange, MAX_NAMES, UNKNOWN_ACCOUNT } from './outcomes/exchange.ts';
import { shorten } from './outcomes/tally.ts';

export interface RefusedRequest extends Sender, Pick<Stop, 'step' | 'cause' | 'atMs'> {
  readonly route: string;
  readonly problem: string;
  readonly detail: string;
  /** What the request claims, unless it `isAuthenticated`. */
  readonly account: string | undefined;
  readonly names: readonly string[];
  readonly isAuthenticated: boolean;
  readonly subject?: string | undefined;
  /** The ID of the order that its account could not finalize. */
  readonly order?: string | undefined;
  /** The time of the first attempt. `atMs` is that of the latest. */
  readonly firstMs: number;
}

const deniedEvent = defineEvents({
  'request-denied': clientEvent<
    {
      problem: string;
      detail: string;
      account: string | undefined;
      claimed_account: string | undefined;
      names: string | undefined;
      order: string | undefined;
      /** How many denials before this one went unrecorded because of the rate limit. */
      omitted: number | undefined;
    } & Sender
  >('info', 'acme: request denied'),
});

/** The routes that a client without a usable account has to take. */
const FIRST_ROUTES = new Set([
  'new-account',
  'est-simpleenroll',
  'est-simplereenroll',
  'login-callback',
]);
/** The steps at which a refusal leaves no failed order behind. */
const ROUTES = new Set([...FIRST_ROUTES, 'new-order', 'new-authz', 'finalize']);
/** The core raises these only after it has verified the signature. */
const POLICY_PROBLEMS = new Set([
  'rejectedIdentifier',
  'unsupportedIdentifier',
  'invalidProfile',
  'badCSR',
  'rateLimited',
  'externalAccountRequired',
]);
/** These apply to anonymous and to authenticated requests separately. */
export const MAX_KEPT = 20;
const AUDIT_RATE: LogRate = { burst: 200, pauseMs: 60_000, subjects: 2 };
/** Clients that still need a certificate try at least daily. */
const KEEP_MS = DAY_MS;
const MAX_ORDERS = 10_000;

export class RefusedClients {
  readonly #report: Report;
  readonly #audited = new RateLimitedLog(AUDIT_RATE, () => performance.now());
  /** Newest first. */
  #requests: readonly RefusedRequest[] = [];
  /** The names of the latest orders by ID, because a request to finalize one has only a CSR. */
  readonly #orders = new Map<string, readonly string[]>();

  constructor(report: Report) {
    this.#report = report;
  }

  noteOrder(id: string, names: readonly string[]): void {
    putLatest(this.#orders, id, names.slice(0, MAX_NAMES), MAX_ORDERS);
  }

  note({ route, target, client, error, stop, subject }: Exchange): void {
    if (error === undefined && ROUTES.has(route))
      this.forget((refused) => isRetryOf(refused, route, client()));
    if (error === undefined || stop === undefined || !isRefusal(route, stop, error.problem)) return;
    const { account, sender } = client();
    const isAuthenticated =
      client().isAuthenticated ?? (account !== undefined && POLICY_PROBLEMS.has(error.problem));
    const order = isAuthenticated ? /\/order\/([\w-]+)\/finalize/.exec(target)?.[1] : undefined;
    const names = this.#orders.get(order ?? '') ?? client().names;
    const reason = { ...stop, subject, problem: error.problem, detail: shorten(error.detail) };
    const claims = { ...sender, route, account, order, names };
    this.#add({ ...reason, ...claims, isAuthenticated, firstMs: stop.atMs });
  }

  /** Newest first. */
  recent(nowMs: number): readonly RefusedRequest[] {
    this.forget(({ atMs }) => Math.abs(nowMs - atMs) >= KEEP_MS);
    return this.#requests;
  }

  forget(isOver: (request: RefusedRequest) => boolean): void {
    this.#requests = this.#requests.filter((request) => !isOver(request));
  }

  #add(request: RefusedRequest): void {
    const key = keyOf(request);
    const earlier = this.#requests.find((each) => keyOf(each) === key);
    // People and many devices see no details, so their operator needs each new reason.
    const isNewReason = isEnrollment(request) && request.detail !== earlier?.detail;
    // The entry is all that explains why an order stayed ready (../certificates/queries/orders.ts).
    if (!earlier || isNewReason || request.order !== earlier.order) this.#audit(request);
    const { firstMs } = earlier ?? request;
    const others = this.#requests.filter((each) => each !== earlier);
    const alike = others.filter((each) => each.isAuthenticated === request.isAuthenticated);
    this.#requests = [
      { ...request, firstMs },
      ...others.filter((each) => each !== alike[MAX_KEPT - 1]),
    ];
  }

  #audit(request: RefusedRequest): void {
    const { account, isAuthenticated, names, order, problem, detail, from, agent } = request;
    this.#audited.add(isAuthenticated ? 'authenticated' : 'anonymous', (count) => {
      this.#report(
        deniedEvent({
          kind: 'request-denied',
          account: isAuthenticated ? account : undefined,
          claimed_account: isAuthenticated ? undefined : account,
          names: names.join(' ') || undefined,
          order,
          problem,
          detail,
          ...(from && { from }),
          ...(agent && { agent }),
          omitted: count - 1 || undefined,
        }),
      );
    });
  }
}

function isRefusal(route: string, stop: Stop, problem: string): boolean {
  if (problem === UNKNOWN_ACCOUNT || isEnrollment(stop)) return true;
  return ROUTES.has(route) && (problem === 'unauthorized' || POLICY_PROBLEMS.has(problem));
}

function isRetryOf(refused: RefusedRequest, route: string, accepted: Client): boolean {
  // Any login that succeeds shows that the refusals were not a lockout.
  if (refused.step === 'login') return route === refused.route;
  if (refused.names.length > 0 && refused.order === undefined)
    return refused.names.every((name) => accepted.names.includes(name));
  if (refused.isAuthenticated)
    return refused.account === accepted.account && refused.route === route;
  return FIRST_ROUTES.has(route) && refused.from === accepted.sender?.from;
}

function keyOf(request: RefusedRequest): string {
  const { problem, account, from, names, isAuthenticated, subject } = request;
  return JSON.stringify([problem, account, from, names, isAuthenticated, subject]);
}
