// The internet as validators see it: web servers, DNS and TLS endpoints on which clients publish
// challenge responses (RFC 8555 §8, RFC 8737). Validations take time, servers fail or stall, and
// name servers return stale answers.
// Invariant: a validation succeeds only if a response that it accepts is published or cached.
// Clients decide what to publish, and the core decides what a result means.

import {
  type AttemptedType,
  type ChallengeType,
  isForDomains,
  type TxtAnswer,
  type ValidationFailure,
  type ValidationRequest,
  type ValidationResult,
} from '../../../core/features/acme/contract/validation.ts';
import { MANUAL, orderSpec } from '../../../core/features/acme/records/records.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Actor, World } from '../../world/world.ts';
import { DnsCache } from './dns-cache.ts';
import { SimulatedMail } from './mail.ts';

const TRAVEL = stream('internet.travel');
const FAIL = stream('internet.fail');
const HOW = stream('internet.how');
const PERMIT = stream('internet.permit');
const STALL = stream('internet.stall');

/** The mean duration of a validation attempt. */
const TRAVEL_US = 40 * MS;
/** The validator's timeout. */
const TIMEOUT_US = 10 * SECOND;
/** The longest time that name servers take to serve a new record. */
export const PROPAGATION_US: number = 2 * SECOND;

/** How much longer each validation and each CAA lookup takes for a name with slow name servers. */
const SLOW_LOOKUP_US = 1500 * MS;

interface Published {
  /** For dns-persist-01 this is the account URL, which is what its records contain. */
  readonly keyAuthorization: string;
  /** When it becomes visible on all servers. */
  readonly shownUs: number;
  /** The expiry stated in the record, in Unix ms. */
  readonly untilMs?: number;
}

/** The errors that the validator can report for a failing server, by challenge type. */
const FAILURES: { readonly [T in AttemptedType]: readonly [ValidationFailure, string][] } = {
  'http-01': [
    ['connection', 'connection refused'],
    ['dns', 'the name server answered SERVFAIL'],
    ['unauthorized', 'the server answered 500'],
  ],
  'dns-01': [['dns', 'the name server answered SERVFAIL']],
  'dns-account-01': [['dns', 'the name server answered SERVFAIL']],
  'dns-persist-01': [['dns', 'the name server answered SERVFAIL']],
  'email-reply-00': [['connection', 'the mail server is away']],
  'tls-alpn-01': [
    ['connection', 'connection reset'],
    ['tls', 'the handshake failed'],
  ],
};

/** The possible faults of a CAA check or of signing, each with its delay. */
const PERMITS: readonly (readonly [afterUs: number, refusal?: ValidationResult])[] = [
  [TRAVEL_US, { ok: false, problem: 'caa', detail: 'the records allow another CA only' }],
  [TIMEOUT_US, { ok: false, problem: 'dns', detail: 'no answer within ten seconds' }],
  [TRAVEL_US, { ok: false, problem: 'serverInternal', detail: 'the key of the CA is away' }],
  // Succeeds, but later than any request waits.
  [2 * TIMEOUT_US],
];

/** The DNS and web servers that nodes validate against. One actor provides them. */
export interface Internet {
  /** Calls back once, now or later. `node` is the one that asks. */
  validate(
    node: number,
    request: ValidationRequest,
    answer: (result: ValidationResult) => void,
  ): void;
  /**
   * Rechecks CAA for the names of an order. Calls back once, now or later; `refusal` is absent if
   * the CA may issue.
   */
  permit(node: number, order: string, answer: (refusal?: ValidationResult) => void): void;
}

export interface InternetActor extends Actor {
  readonly internet: Internet;
}

export class SimulatedInternet implements Internet {
  readonly #world: World;
  readonly #published = new Map<string, Published[]>();
  readonly #slowNames = new Set<string>();
  /** By challenge token, until when its server accepts connections but does not respond. */
  readonly #stalledUntilUs = new Map<string, number>();
  readonly #cache: DnsCache;
  /** The simulated mail system. */
  readonly post: SimulatedMail;
  #isHealed = false;
  #inFlight = 0;

  constructor(world: World) {
    this.#world = world;
    this.#cache = new DnsCache(world);
    this.post = new SimulatedMail(world);
  }

  /** Validations in flight, plus email replies that no node has accepted yet. */
  get inFlight(): number {
    return this.#inFlight + this.post.inFlight;
  }

  /** Stops injecting server failures. */
  heal(): void {
    this.#isHealed = true;
  }

  /** Gives these names slow name servers, until the faults end. */
  slowDown(names: readonly Identifier[]): void {
    for (const { value } of names) this.#slowNames.add(value);
  }

  /** Makes the server of a challenge hang. That is no fault of the CA, so it outlasts the faults. */
  stall(token: string, forUs: number): void {
    if (forUs > 0) this.#stalledUntilUs.set(token, this.#world.nowUs + forUs);
  }

  /** Publishes a challenge response where validators look for it, optionally with an expiry. */
  publish(
    type: ChallengeType,
    name: string,
    token: string,
    keyAuthorization: string,
    untilMs?: number,
  ): void {
    const delayUs = isForDomains(type) ? PROPAGATION_US : 0;
    const location = responseLocation(type, name, token);
    const entries = this.#published.get(location) ?? [];
    const known = entries.find((entry) => entry.keyAuthorization === keyAuthorization);
    if (known !== undefined && known.untilMs === untilMs) return;
    const others = entries.filter((entry) => entry !== known);
    const shownUs = this.#world.nowUs + delayUs;
    const entry = { keyAuthorization, shownUs, ...(untilMs !== undefined && { untilMs }) };
    this.#published.set(location, [...others, entry]);
  }

  /** Removes a published challenge response. */
  withdraw(type: ChallengeType, name: string, token: string, keyAuthorization: string): void {
    const location = responseLocation(type, name, token);
    const entries = this.#published.get(location)?.filter((entry) => {
      return entry.keyAuthorization !== keyAuthorization;
    });
    if (entries === undefined || entries.length === 0) this.#published.delete(location);
    else this.#published.set(location, entries);
  }

  validate(
    node: number,
    request: ValidationRequest,
    answer: (result: ValidationResult) => void,
  ): void {
    this.#inFlight++;
    this.#world.schedule(this.#world.nowUs + request.afterMs * MS, () => {
      this.#probe(node, request, answer);
    });
  }

  permit(node: number, order: string, answer: (refusal?: ValidationResult) => void): void {
    const { draws, options, nowUs } = this.#world;
    const which = stream(order);
    // No validation has checked CAA for these, so the lookup takes time, and the policy can change.
    const isDirect = [MANUAL, 'est', 'login'].some((source) => order.startsWith(`${source}/`));
    const isFaulty = !this.#isHealed && draws.chance(options.serverFailPpm, PERMIT, which, nowUs);
    if (!isFaulty && !isDirect) {
      const record = this.#world.nodes[node]!.disk.get('order', order);
      const slownessUs = this.#slownessUs(record ? orderSpec(record).identifiers : []);
      const lookupUs = options.caaLookupMs * MS + slownessUs;
      if (lookupUs === 0) answer();
      else this.#world.schedule(nowUs + lookupUs, answer);
      return;
    }
    const [afterUs, refusal] = isFaulty
      ? PERMITS[draws.below(PERMITS.length, HOW, which, nowUs)]!
      : [draws.below(TIMEOUT_US / 4, HOW, which, nowUs)];
    this.#inFlight++;
    this.#world.mark('issuance waited for a CAA lookup', node);
    this.#world.schedule(nowUs + afterUs, () => {
      this.#inFlight--;
      answer(refusal);
    });
  }

  #probe(
    node: number,
    request: ValidationRequest,
    answer: (result: ValidationResult) => void,
  ): void {
    const { draws, options, nowUs } = this.#world;
    // Keyed by challenge and time, so that adding or removing a validation affects no other.
    const probe = stream(`${request.type}/${request.token}`);
    const fails = !this.#isHealed && draws.chance(options.serverFailPpm, FAIL, probe, nowUs);
    const isStalled = nowUs < (this.#stalledUntilUs.get(request.token) ?? 0);
    const stalls = isStalled || (fails && draws.below(4, STALL, probe, nowUs) === 0);
    const slownessUs = this.#slownessUs([request.identifier]);
    const travelUs = 1 + slownessUs + draws.exponential(TRAVEL_US, TRAVEL, probe, nowUs);
    if (stalls) this.#world.mark('a validation stalled', node);
    this.#world.schedule(nowUs + (stalls ? TIMEOUT_US : travelUs), () => {
      this.#inFlight--;
      if (stalls) answer(TIMED_OUT);
      else answer(fails ? this.#failure(request, probe) : this.#look(request));
    });
  }

  #slownessUs(names: readonly Identifier[]): number {
    const isSlow = !this.#isHealed && names.some(({ value }) => this.#slowNames.has(value));
    return isSlow ? SLOW_LOOKUP_US : 0;
  }

  #failure({ type }: ValidationRequest, probe: number): ValidationResult {
    const { draws, nowUs } = this.#world;
    const failures = FAILURES[type];
    const [problem, detail] = failures[draws.below(failures.length, HOW, probe, nowUs)]!;
    return { ok: false, problem, detail, mayPass: true };
  }

  /** Validates against what is published right now. */
  #look(request: ValidationRequest): ValidationResult {
    const { type, identifier, token, accountUrl } = request;
    if (type === 'email-reply-00') {
      this.post.deliver(request);
      return { ok: true };
    }
    const keyAuthorization = type === 'dns-persist-01' ? accountUrl : request.keyAuthorization;
    // The record can be at an ancestor domain of the name.
    const name = request.record?.domain ?? identifier.value;
    const entries = this.#published.get(responseLocation(type, name, token)) ?? [];
    const shown = entries.filter(({ shownUs }) => shownUs <= this.#world.nowUs);
    const txt = this.#cachedAnswer(request, shown);
    if (this.#hasPartnerProof(request, shown, txt)) return { ok: true };
    if (txt !== undefined && !txt.digests.includes(this.#digestOf(request)))
      return { ...WRONG_RECORD, txt };
    const right = shown.find((entry) => entry.keyAuthorization === keyAuthorization);
    if (right !== undefined) {
      return { ok: true, ...(right.untilMs !== undefined && { untilMs: right.untilMs }) };
    }
    if (entries.length > shown.length) this.#world.mark('a name server gave a stale answer');
    const detail = `${identifier.value} does not show the answer`;
    return { ok: false, problem: 'unauthorized', detail, mayPass: true };
  }

  #hasPartnerProof(
    { partnerKeyAuthorization: keyAuthorization }: ValidationRequest,
    shown: readonly Published[],
    txt: TxtAnswer | undefined,
  ): boolean {
    if (keyAuthorization === undefined) return false;
    const digests = txt?.digests ?? shown.map((entry) => this.#digestOf(entry));
    return digests.includes(this.#digestOf({ keyAuthorization }));
  }

  #cachedAnswer(
    { type, identifier, token }: ValidationRequest,
    shown: readonly Published[],
  ): TxtAnswer | undefined {
    const hasDigest = type === 'dns-01' || type === 'dns-account-01';
    if (!hasDigest || this.#world.options.dnsTtlSecs === 0) return undefined;
    const digests = shown.map((entry) => this.#digestOf(entry));
    return this.#cache.lookUp(responseLocation(type, identifier.value, token), digests);
  }

  #digestOf({ keyAuthorization }: Pick<Published, 'keyAuthorization'>): string {
    return toBase64Url(this.#world.crypto.primitives.sha256(keyAuthorization));
  }
}

const WRONG_RECORD = {
  ok: false,
  problem: 'incorrectResponse',
  detail: 'the TXT record has another value',
  mayPass: true,
} as const;

const TIMED_OUT: ValidationResult = {
  ok: false,
  problem: 'connection',
  detail: 'no answer within ten seconds',
  mayPass: true,
};

/** Web servers keep a file per token; a name has one TXT set and one TLS endpoint. */
function responseLocation(type: AttemptedType, name: string, token: string): string {
  return type === 'http-01' ? `${type}/${name}/${token}` : `${type}/${name}`;
}
