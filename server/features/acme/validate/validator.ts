// Validates control of identifiers over the network (RFC 8555 §8, RFC 8737, RFC 8738) and checks
// CAA (RFC 8659). Invariant: every request yields a ValidationResult within its overall timeout,
// nothing is thrown, and at most `concurrent` attempts run at once.

import {
  type AttemptedType,
  type CaaQuestion,
  isForDomains,
  type ValidationRequest,
  type ValidationResult,
} from '../../../../core/features/acme/contract/validation.ts';
import { readIdentifier } from '../../../../core/lib/names/identifier.ts';
import { canonicalIp } from '../../../../core/lib/names/ip-address.ts';
import { createResolver, type Resolver } from '../../../../io/dns/resolver.ts';
import { type Allowed, checkAddress } from '../../../../io/http/address-policy.ts';
import type { HttpProxy } from '../../../../io/http/proxy.ts';
import { type Attempt, AttemptSet } from './attempt.ts';
import { checkCaa } from './caa.ts';
import { probeDns01 } from './dns-01.ts';
import { probeDnsAccount01 } from './dns-account-01.ts';
import { probeDnsPersist01 } from './dns-persist-01.ts';
import { type MailTransport, sendEmailChallenge } from './email-reply-00.ts';
import { failed, ProbeFailure, reasonOf, refused } from './failure.ts';
import { type Http01Tools, probeHttp01 } from './http-01.ts';
import { type ValidationLimits, validationLimits } from './limits.ts';
import { ProbeGate } from './probe-gate.ts';
import { probeTlsAlpn01, type TlsAlpn01Tools } from './tls-alpn-01.ts';

export interface ValidatorOptions {
  /** The port for http-01, and the only port that an http redirect may lead to. Default 80. */
  readonly httpPort?: number;
  /** Where tls-alpn-01 connects. Default 443. */
  readonly tlsAlpnPort?: number;
  /** The only port an https redirect may lead to. Default: `tlsAlpnPort`. */
  readonly httpsPort?: number;
  /** The private, loopback and link-local addresses that may be contacted, for internal hosts. */
  readonly allowPrivateIps: Allowed;
  /** `address:port`; without any, the system's hosts file and DNS servers. */
  readonly dnsServers?: readonly string[];
  /** The proxy for http-01 and tls-alpn-01. */
  readonly proxy?: HttpProxy | undefined;
  /** Times, retries and sizes that differ from VALIDATION_LIMITS. */
  readonly limits?: Partial<ValidationLimits>;
  /** The static host table, read when there are no `dnsServers`. Default: the system's. */
  readonly hostsFile?: string;
}

export interface Validator {
  /** One attempt. Never rejects. The caller decides whether and when there is another one. */
  validate(request: ValidationRequest): Promise<ValidationResult>;
  /** Whether CAA allows all of these now. Never rejects. */
  permit(questions: readonly CaaQuestion[]): Promise<ValidationResult>;
  /** Replaces the `allowPrivateIps` option. */
  allowPrivateIps(allowed: Allowed): void;
  /** Sets how challenge emails are sent. Undefined disables them. */
  sendBy(transport: MailTransport | undefined): void;
  /** The resolver used for validation. */
  readonly resolver: Resolver;
  /** Fails all requests in flight with `serverInternal`, and rejects later ones. */
  close(): void;
}

type Tools = Http01Tools & TlsAlpn01Tools & { readonly mailTransport?: MailTransport };
/** What one attempt does; it rejects with a ProbeFailure. */
type Work<T = void> = (attempt: Attempt) => Promise<T>;
/** Extra data that a successful probe may return. */
type Finding = Omit<Extract<ValidationResult, { ok: true }>, 'ok'>;

const PROBES: Readonly<
  Record<
    AttemptedType,
    (tools: Tools, attempt: Attempt, request: ValidationRequest) => Promise<void> | Promise<Finding>
  >
> = {
  'http-01': probeHttp01,
  'dns-01': probeDns01,
  'tls-alpn-01': probeTlsAlpn01,
  'dns-account-01': probeDnsAccount01,
  'dns-persist-01': probeDnsPersist01,
  'email-reply-00': sendEmailChallenge,
};

/** Throws when a DNS server is not an address or the limits contradict each other. */
export function createValidator(options: ValidatorOptions): Validator {
  const limits = validationLimits(options.limits);
  const { httpPort = 80, tlsAlpnPort = 443, httpsPort = tlsAlpnPort, allowPrivateIps } = options;
  const { dnsServers, hostsFile, proxy } = options;
  const resolver = createResolver({
    limits,
    ...(dnsServers === undefined ? {} : { dnsServers }),
    ...(hostsFile === undefined ? {} : { hostsFile }),
  });
  const ports = { http: httpPort, https: httpsPort };
  return new NetworkValidator({ resolver, limits, ports, tlsAlpnPort, proxy }, allowPrivateIps);
}

class NetworkValidator implements Validator {
  readonly #tools: Tools;
  readonly #gate: ProbeGate;
  readonly #attempts = new AttemptSet();
  readonly #pauses = new Map<NodeJS.Timeout, () => void>();
  #allowed: Allowed;
  #mailTransport: MailTransport | undefined;
  #closed = false;

  constructor(tools: Omit<Tools, 'refusalOf'>, allowed: Allowed) {
    this.#allowed = allowed;
    this.#tools = { ...tools, refusalOf: (address) => checkAddress(address, this.#allowed) };
    this.#gate = new ProbeGate(tools.limits.concurrent, tools.limits.queued);
  }

  validate(request: ValidationRequest): Promise<ValidationResult> {
    return resultOf(async () => {
      checkRequest(request);
      if (request.afterMs > 0) await this.#pause(request.afterMs);
      const end = performance.now() + this.#tools.limits.overallMs;
      return await this.#tryOnce((attempt) => this.#probe(attempt, request), end);
    });
  }

  permit(questions: readonly CaaQuestion[]): Promise<ValidationResult> {
    return resultOf(async () => {
      const check = (question: CaaQuestion): Promise<void> =>
        this.#prove((attempt) => checkCaa(this.#tools, attempt, question));
      await Promise.all(questions.map(check));
      return {};
    });
  }

  allowPrivateIps(allowed: Allowed): void {
    this.#allowed = allowed;
  }

  sendBy(transport: MailTransport | undefined): void {
    this.#mailTransport = transport;
  }

  get resolver(): Resolver {
    return this.#tools.resolver;
  }

  close(): void {
    this.#closed = true;
    this.#gate.close();
    this.#attempts.cancel(shuttingDown());
    this.#tools.resolver.cancel();
    for (const [timer, wake] of this.#pauses) {
      clearTimeout(timer);
      wake();
    }
    this.#pauses.clear();
  }

  /**
   * Retries while a client waits, until an attempt succeeds or fails permanently, or the retries or
   * the time run out.
   */
  async #prove(work: Work): Promise<void> {
    const { limits } = this.#tools;
    const end = performance.now() + limits.overallMs;
    for (let attempts = 1; ; attempts++) {
      try {
        await this.#tryOnce(work, end);
        return;
      } catch (error) {
        const delayMs = limits.retryDelaysMs[attempts - 1];
        const mayRetry = error instanceof ProbeFailure && !error.final && delayMs !== undefined;
        const hasTime = delayMs !== undefined && performance.now() + delayMs < end;
        if (!mayRetry || !hasTime) throw withTries(error, attempts);
        await this.#pause(delayMs);
      }
    }
  }

  /** A slot is held only during an attempt, so that slow failures do not starve other requests. */
  async #tryOnce<T>(work: Work<T>, end: number): Promise<T> {
    const admission = await this.#gate.enter(Math.max(1, end - performance.now()));
    if (admission === 'closed') throw shuttingDown();
    if (admission !== 'entered') {
      throw failed('serverInternal', 'too many validations in progress; try again later');
    }
    const timeoutMs = Math.min(this.#tools.limits.attemptMs, Math.max(1, end - performance.now()));
    try {
      return await this.#attempts.run(timeoutMs, work);
    } finally {
      this.#gate.leave();
    }
  }

  async #probe(attempt: Attempt, request: ValidationRequest): Promise<Finding> {
    // Both checks run concurrently, but a challenge failure is reported before a CAA failure.
    const caa = checkCaa(this.#tools, attempt, request);
    caa.catch(() => undefined);
    // Do not send an email if CAA forbids issuance anyway.
    if (request.type === 'email-reply-00') await caa;
    const tools = {
      ...this.#tools,
      ...(this.#mailTransport && { mailTransport: this.#mailTransport }),
    };
    const found = await PROBES[request.type](tools, attempt, request);
    attempt.begin('dns', `looking up CAA for ${request.identifier.value}`);
    await caa;
    return found || {};
  }

  async #pause(delayMs: number): Promise<void> {
    if (this.#closed) throw shuttingDown();
    if (this.#pauses.size >= this.#tools.limits.paused) {
      throw refused('serverInternal', 'too many validations in progress; try again later');
    }
    await new Promise<void>((wake) => {
      const timer = setTimeout(() => {
        this.#pauses.delete(timer);
        wake();
      }, delayMs);
      this.#pauses.set(timer, wake);
    });
  }
}

async function resultOf(act: () => Promise<Finding>): Promise<ValidationResult> {
  try {
    return { ok: true, ...(await act()) };
  } catch (error) {
    const failure =
      error instanceof ProbeFailure ? error : refused('serverInternal', reasonOf(error));
    const { problem, message, final, txt } = failure;
    return {
      ok: false,
      problem,
      detail: message,
      ...(!final && { mayPass: true }),
      ...(txt && { txt }),
    };
  }
}

/** Checks values that go into a request line or DNS query. The core's requests always pass. */
function checkRequest({ type, identifier, wildcard, token }: ValidationRequest): void {
  if (!Object.hasOwn(PROBES, type)) throw refused('serverInternal', 'unknown challenge type');
  const { type: kind, value } = identifier;
  const isKnown =
    kind === 'email'
      ? readIdentifier(identifier).ok
      : kind === 'ip'
        ? canonicalIp(value) === value
        : /^[a-z0-9_.-]{1,253}$/.test(value);
  if (!isKnown) throw refused('serverInternal', 'the identifier is not in canonical form');
  if (!/^[A-Za-z0-9_-]{1,256}$/.test(token)) {
    throw refused('serverInternal', 'the token is not base64url');
  }
  // RFC 8555 §8.3, RFC 8737 §3: control of one host does not prove control of its subdomains.
  if (wildcard && !isForDomains(type)) {
    throw refused('rejectedIdentifier', `${type} cannot validate a wildcard name`);
  }
}

function withTries(error: unknown, attempts: number): unknown {
  if (attempts === 1 || !(error instanceof ProbeFailure)) return error;
  return failed(error.problem, `${error.message} (${attempts} attempts)`);
}

function shuttingDown(): ProbeFailure {
  return refused('serverInternal', 'the server is shutting down');
}
