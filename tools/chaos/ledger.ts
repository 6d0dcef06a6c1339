// The last acknowledged state of every resource that the clients use. Later responses are compared
// with it: acknowledged state must not be lost, change an immutable member, or regress
// (RFC 8555 §7.1.6).
// Invariant: a resource only moves forward here, and any contradiction is a violation.

import type { SigningKey } from '../rig/signing-key.ts';
import { isSameCertificate } from './same-certificate.ts';

export interface Account {
  readonly url: string;
  key: SigningKey;
  /** A key change was requested but has not been acknowledged. */
  nextKey: SigningKey | undefined;
  readonly retiredKeys: SigningKey[];
  /** Contacts as JSON: the last acknowledged value, and any requested since. */
  contacts: string;
  requestedContacts: string[];
  status: 'valid' | 'deactivation asked' | 'deactivated';
}

/** Which states may follow which; equal states always may. */
const LADDERS = {
  order: {
    pending: ['ready', 'processing', 'valid', 'invalid'],
    ready: ['processing', 'valid', 'invalid'],
    processing: ['valid', 'invalid'],
    valid: [],
    invalid: [],
  },
  authorization: {
    pending: ['valid', 'invalid', 'deactivated'],
    valid: ['deactivated'],
    invalid: [],
    deactivated: [],
  },
  challenge: {
    pending: ['processing', 'valid', 'invalid'],
    processing: ['valid', 'invalid'],
    valid: [],
    invalid: [],
  },
} as const;

export type LadderName = keyof typeof LADDERS;

export interface Resource {
  readonly kind: 'order' | 'authorization';
  readonly url: string;
  readonly account: Account;
  status: string;
  /** Immutable members by name, as JSON. A name that appears later is added. */
  readonly fixed: Map<string, string>;
  readonly challenges: Map<string, string>;
  /** The URL of an order's certificate, as it was shown last. */
  certificate?: string;
  /** Its client did something that justifies `invalid` or `deactivated`. */
  mayFail: boolean;
}

export interface Certificate {
  readonly url: string;
  readonly account: Account;
  readonly pem: string;
  /** As in the CRL: upper-case hexadecimal. */
  readonly serial: string;
  revocation: 'none' | 'asked' | 'acknowledged';
}

export class Ledger {
  readonly accounts = new Map<string, Account>();
  readonly resources = new Map<string, Resource>();
  readonly certificates = new Map<string, Certificate>();
  /** A TransientError is a timeout or a retry. Any other error is a hard failure. */
  readonly violations: Error[] = [];
  /** The URLs of resources, certificates and accounts seen since this was last cleared. */
  readonly touched = new Set<string>();
  readonly #orderOfCertificate = new Map<string, string>();
  /**
   * The nodes cannot all talk to each other. Each side of a partition keeps serving, so a client may
   * see an older state or fail. Such observations are excused, and only acknowledged writes count.
   */
  isPartitioned = false;
  readonly excused: string[] = [];
  #checks = 0;
  readonly #isCluster: boolean;
  readonly #signedTwice = new Set<string>();

  /** `isCluster`: two nodes may have signed one certificate. */
  constructor({ isCluster = false }: { readonly isCluster?: boolean } = {}) {
    this.#isCluster = isCluster;
  }

  /** Certificates that were seen with two signatures. */
  get signedTwice(): number {
    return this.#signedTwice.size;
  }

  /** How many comparisons were made. */
  get checks(): number {
    return this.#checks;
  }

  /** Counts one comparison, and records it if it failed. */
  check(isRight: boolean, what: () => string): void {
    this.#checks++;
    if (!isRight) this.fail(new Error(what()));
  }

  /** Records a failed comparison, or a flow that a client could not complete. */
  fail(error: Error): void {
    if (this.isPartitioned) this.excused.push(error.message);
    else this.violations.push(error);
  }

  /** Records an acknowledged state of an order or an authorization. */
  see(kind: Resource['kind'], url: string, account: Account, text: string): Resource {
    const body = JSON.parse(text) as Body;
    const known = this.resources.get(url);
    const resource = known ?? this.#meet(kind, url, account, body);
    if (!this.#advance(kind, resource.status, body.status, url) && this.isPartitioned)
      return resource;
    resource.status = body.status;
    const isFailed = body.status === 'invalid' || body.status === 'deactivated';
    this.check(!isFailed || resource.mayFail, () => `${url} is ${body.status} for no reason`);
    for (const name of FIXED[kind]) this.#compareFixed(resource, name, body[name]);
    for (const challenge of body.challenges ?? []) this.seeChallenge(resource, challenge);
    if (kind === 'order') this.#seeOrder(resource, body);
    if (body.certificate !== undefined) resource.certificate = body.certificate;
    this.touched.add(url);
    return resource;
  }

  /** Records the state of one challenge of an authorization. */
  seeChallenge(resource: Resource, { type, url, token, status }: ChallengeBody): void {
    this.#compareFixed(resource, `${type} url`, url);
    this.#compareFixed(resource, `${type} token`, token);
    const known = resource.challenges.get(type) ?? status;
    const isForward = this.#advance('challenge', known, status, url);
    resource.challenges.set(type, isForward || !this.isPartitioned ? status : known);
    this.touched.add(resource.url);
  }

  /** A download. */
  seeCertificate(url: string, account: Account, pem: string, serial: string): Certificate {
    const known = this.certificates.get(url);
    const isSame = known === undefined || known.pem === pem || this.#isSigned(known.pem, pem);
    this.check(isSame, () => `${url} has other bytes now`);
    if (known !== undefined) return known;
    const certificate: Certificate = { url, account, pem, serial, revocation: 'none' };
    this.certificates.set(url, certificate);
    this.touched.add(url);
    return certificate;
  }

  /** Whether two nodes have signed one certificate; one of the signatures stays. */
  #isSigned(one: string, other: string): boolean {
    if (!this.#isCluster || !isSameCertificate(one, other)) return false;
    this.#signedTwice.add(one);
    return true;
  }

  #meet(kind: Resource['kind'], url: string, account: Account, { status }: Body): Resource {
    const fixed = new Map<string, string>();
    const challenges = new Map<string, string>();
    const resource = { kind, url, account, status, fixed, challenges, mayFail: false };
    this.resources.set(url, resource);
    return resource;
  }

  /** One order, one certificate: an order keeps its own, and no other order has it. */
  #seeOrder({ url, status }: Resource, { certificate }: Body): void {
    this.check((status === 'valid') === (certificate !== undefined), () => {
      return `${url} is ${status} and its certificate is ${certificate}`;
    });
    if (certificate === undefined) return;
    const owner = this.#orderOfCertificate.get(certificate) ?? url;
    this.check(owner === url, () => `${url} and ${owner} have one certificate, ${certificate}`);
    this.#orderOfCertificate.set(certificate, url);
  }

  #advance(ladder: LadderName, from: string, to: string, url: string): boolean {
    const next: Readonly<Record<string, readonly string[]>> = LADDERS[ladder];
    const isForward = to in next && (from === to || (next[from]?.includes(to) ?? false));
    this.check(isForward, () => `${url} went from ${from} to ${to}`);
    return isForward;
  }

  #compareFixed(resource: Resource, name: string, value: unknown): void {
    if (value === undefined) {
      const known = resource.fixed.get(name);
      this.check(known === undefined, () => `${resource.url} has lost ${name}: ${known}`);
      return;
    }
    const text = JSON.stringify(value);
    const known = resource.fixed.get(name) ?? text;
    this.check(known === text, () => `${resource.url}: ${name} was ${known}, is ${text}`);
    resource.fixed.set(name, known);
  }
}

export interface ChallengeBody {
  readonly type: string;
  readonly url: string;
  readonly token: string;
  readonly status: string;
}

interface Body {
  readonly status: string;
  readonly certificate?: string;
  readonly challenges?: readonly ChallengeBody[];
  readonly [name: string]: unknown;
}

/** Members that never change once set. */
const FIXED = {
  order: ['identifiers', 'authorizations', 'finalize', 'expires', 'certificate'],
  authorization: ['identifier', 'expires', 'wildcard'],
} as const;
