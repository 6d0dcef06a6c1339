// The ACME problem types (RFC 8555 §6.7, RFC 8739 §6.3, RFC 9773 §7.4, profiles, dns-persist-01,
// device attestation), and the exception that carries one from a handler to its response.
// Invariant: every error response to a client is a Problem with a type from this table.

import type { Coverage } from '../../../gossip/contract.ts';
import { type Explained, ExplainedError } from '../../../lib/explanation.ts';
import { type Json, type JsonObject, toStorable } from '../../../lib/json.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import type { Relayed } from '../../../lib/web.ts';
import { ACME_LIMITS } from '../limits.ts';

const URN = 'urn:ietf:params:acme:error:';

/** The default HTTP status of each problem type. */
export const PROBLEMS = {
  accountDoesNotExist: 400,
  alreadyReplaced: 409,
  alreadyRevoked: 400,
  autoRenewalCanceled: 403,
  autoRenewalCancellationInvalid: 400,
  autoRenewalExpired: 403,
  autoRenewalRevocationNotSupported: 403,
  badAttestationStatement: 400,
  badCSR: 400,
  badNonce: 400,
  badPublicKey: 400,
  badRevocationReason: 400,
  badSignatureAlgorithm: 400,
  caa: 403,
  compound: 400,
  connection: 400,
  dns: 400,
  externalAccountRequired: 403,
  incorrectResponse: 403,
  invalidContact: 400,
  invalidProfile: 400,
  malformed: 400,
  orderNotReady: 403,
  persistExpired: 403,
  rateLimited: 429,
  rejectedIdentifier: 400,
  serverInternal: 500,
  tls: 400,
  unauthorized: 403,
  unsupportedContact: 400,
  unsupportedIdentifier: 400,
  userActionRequired: 403,
} as const;
export type ProblemType = keyof typeof PROBLEMS;

export interface ProblemExtras {
  /** Overrides the table's HTTP status (404 for an unknown object, 405, 409, 413, 415…). */
  readonly status?: number;
  readonly headers?: { readonly [name: string]: string };
  /** badSignatureAlgorithm lists what would be accepted (RFC 8555 §6.2). */
  readonly algorithms?: readonly string[];
  readonly subproblems?: readonly Subproblem[];
  /** Which peers must be synced with before this error is sent; see `coverageOf`. */
  readonly syncWith?: Coverage | 'nobody';
  /** Only the object's creator can confirm this error. */
  readonly isForCreator?: boolean;
}

/** For errors that may be due to a recent write on another node, even one that just crashed. */
export const STALE: ProblemExtras = { syncWith: 'all but long-unreachable' };

/** For errors that are likely to be over in a moment. */
export const RETRY_SOON: ProblemExtras = {
  status: 503,
  headers: { 'Retry-After': String(ACME_LIMITS.retryAfterSecs) },
};

/**
 * The detail of a 404 for an authorization that exists, but has no such challenge. Part of the
 * protocol: released nodes recognize a forwarded response by this text.
 */
export const UNKNOWN_CHALLENGE = 'challenge not found';

/** One identifier's share of a problem (RFC 8555 §6.7.1). */
export interface Subproblem {
  readonly type: ProblemType;
  readonly detail: string;
  readonly identifier?: Identifier;
}

/** An error to report to the client. Handlers throw it, and answer.ts renders it. */
export class Problem extends ExplainedError {
  override readonly name = 'Problem';
  readonly type: ProblemType;
  readonly extras: ProblemExtras;

  constructor(type: ProblemType, detail: Explained, extras: ProblemExtras = {}) {
    super(detail);
    this.type = type;
    this.extras = extras;
  }

  get status(): number {
    return this.extras.status ?? PROBLEMS[this.type];
  }
}

/** Which peers to sync with before sending an error. Not-found errors default to `STALE`. */
export function coverageOf({ type, status, extras }: Problem): Coverage | 'nobody' {
  const isUnknown = type === 'accountDoesNotExist' || type === 'orderNotReady' || status === 404;
  return extras.syncWith ?? (isUnknown ? 'all but long-unreachable' : 'nobody');
}

/** Creates a Problem to throw: `throw problem('badCSR', 'the CSR is too large')`. */
export function problem(type: ProblemType, detail: Explained, extras: ProblemExtras = {}): Problem {
  return new Problem(type, detail, extras);
}

export function malformed(detail: Explained, extras?: ProblemExtras): Problem {
  return problem('malformed', detail, extras);
}

export type ProblemDocument = JsonObject & { readonly type: string; readonly detail: string };

/** The problem document (RFC 7807) of a problem. */
export function problemDocument(error: Problem): ProblemDocument {
  const { algorithms, subproblems } = error.extras;
  return {
    type: URN + error.type,
    detail: error.message,
    status: error.status,
    ...(algorithms !== undefined && { algorithms: [...algorithms] }),
    ...(subproblems !== undefined &&
      subproblems.length > 0 && { subproblems: subproblems.map(subproblemDocument) }),
  };
}

/** The problem type in a forwarded response, if it is a problem document. */
export function parseProblemType({ status, body }: Relayed): ProblemType | undefined {
  if (status < 400 || typeof body !== 'string') return undefined;
  const type = /"type":"urn:ietf:params:acme:error:(\w+)"/.exec(body)?.[1] ?? '';
  return Object.hasOwn(PROBLEMS, type) ? (type as ProblemType) : undefined;
}

/**
 * The `error` member of an order or challenge: a problem document that is stored in records. The
 * detail may quote outside text that was cut in the middle of a character.
 */
export function errorObject(type: ProblemType, detail: string): ProblemDocument {
  return problemDocument(new Problem(type, toStorable(detail)));
}

function subproblemDocument(sub: Subproblem): { readonly [member: string]: Json } {
  const { identifier } = sub;
  return {
    type: URN + sub.type,
    detail: sub.detail,
    ...(identifier && { identifier: { type: identifier.type, value: identifier.value } }),
  };
}
