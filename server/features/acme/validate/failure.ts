// Validation failures, and helpers for quoting untrusted text in their messages.
// Invariant: a message is one bounded line without control characters.

import type {
  TxtAnswer,
  ValidationFailure,
} from '../../../../core/features/acme/contract/validation.ts';
import { errorCode, errorMessage } from '../../../../core/lib/errors.ts';
import { ownValue } from '../../../../core/lib/json.ts';
import { LookupError, NoSuchRecord } from '../../../../io/dns/resolver.ts';
import { sanitizeLine } from '../../../../io/printable.ts';

const DETAIL_CHARACTERS = 700;
const QUOTE_CHARACTERS = 100;

export const CACHE_HINT = "the CA's DNS resolver may have cached this answer";

/** Thrown by the probes and caught in one place, the validator. */
export class ProbeFailure extends Error {
  override readonly name = 'ProbeFailure';
  readonly problem: ValidationFailure;
  /** True if a retry cannot help, as when policy forbids the request. */
  readonly final: boolean;
  readonly txt: TxtAnswer | undefined;

  constructor(problem: ValidationFailure, detail: string, final: boolean, txt?: TxtAnswer) {
    super(sanitizeLine(detail, DETAIL_CHARACTERS));
    this.problem = problem;
    this.final = final;
    this.txt = txt;
  }

  reworded(detail: string): ProbeFailure {
    return new ProbeFailure(this.problem, detail, this.final, this.txt);
  }
}

/** A transient failure, which a retry may fix. */
export function failed(problem: ValidationFailure, detail: string, txt?: TxtAnswer): ProbeFailure {
  return new ProbeFailure(problem, detail, false, txt);
}

/** A permanent failure. */
export function refused(problem: ValidationFailure, detail: string): ProbeFailure {
  return new ProbeFailure(problem, detail, true);
}

/** Rethrows an error from the resolver as a transient failure. */
export function lookupFailed(error: unknown): never {
  throw error instanceof LookupError ? failed('dns', error.message) : error;
}

/** The same for a host's addresses. Other programs may find a single label in a search domain. */
export function addressLookupFailed(host: string, error: unknown): never {
  if (host.includes('.') || !(error instanceof LookupError)) lookupFailed(error);
  const hint = "use the host's full name, or ask the CA's operator for a grant";
  throw failed('dns', `${error.message}; search domains do not apply, so ${hint}`);
}

/** The same for a TXT record, which the client may have only just published (RFC 2308 §5). */
export function txtLookupFailed(error: unknown): never {
  if (!(error instanceof NoSuchRecord)) lookupFailed(error);
  throw failed('dns', `${error.message}; ${CACHE_HINT} (negative caching)`);
}

/** Untrusted bytes or text, sanitized, truncated and in double quotes. */
export function quoted(
  content: Uint8Array | string,
  maxCharacters: number = QUOTE_CHARACTERS,
): string {
  const text = typeof content === 'string' ? content : utf8Prefix(content, maxCharacters);
  return `"${sanitizeLine(text, maxCharacters)}"`;
}

/** The message of any thrown value. Node's system error codes are spelled out. */
export function reasonOf(error: unknown): string {
  return ownValue(SYSTEM_ERRORS, errorCode(error) ?? '') ?? errorMessage(error);
}

const SYSTEM_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection closed by peer',
  ETIMEDOUT: 'connection timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network unreachable',
  EADDRNOTAVAIL: "address family not available on the CA's host",
  EACCES: 'permission denied',
  EMFILE: 'too many open files on the server',
};

function utf8Prefix(bytes: Uint8Array, maxCharacters: number): string {
  return new TextDecoder().decode(bytes.subarray(0, 4 * maxCharacters + 4));
}
