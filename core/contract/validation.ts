// What the core asks of a validator and what it gets back (RFC 8555 §8, RFC 8737, RFC 8738,
// RFC 8659). Invariant: plain data both ways, so a real prober, a simulated internet and a
// recording are interchangeable.

import type { Identifier } from './identifier.ts';

/** What a validator probes, and operators choose from. */
export const CHALLENGE_TYPES = [
  'http-01',
  'dns-01',
  'tls-alpn-01',
  'dns-account-01',
  'dns-persist-01',
] as const;
export type ChallengeType = (typeof CHALLENGE_TYPES)[number];

/** What a validator does: it probes, or sends the mail that asks for an answer (RFC 8823). */
export type AttemptedType = ChallengeType | 'email-reply-00';

export const ATTEMPTED_TYPES: readonly AttemptedType[] = [...CHALLENGE_TYPES, 'email-reply-00'];

/** What an authorization can offer: with the one whose proof comes with the client's answer. */
export type OfferedType = AttemptedType | 'device-attest-01';
export const OFFERED_TYPES: readonly OfferedType[] = [...ATTEMPTED_TYPES, 'device-attest-01'];

/** What is in the DNS speaks for a domain, what a host answers for that host alone. */
export function isForDomains(type: AttemptedType): boolean {
  return type.startsWith('dns-');
}

/** Whether CAA lets a CA issue for a name (RFC 8659 §4, RFC 8657). */
export interface CaaQuestion {
  /** Without the `*.` of a wildcard. */
  readonly identifier: Identifier;
  readonly wildcard: boolean;
  /** How control was shown, which `validationmethods` may ask for; absent when nobody knows. */
  readonly type?: AttemptedType;
  /** The account URL, which `accounturi` names. */
  readonly accountUrl: string;
  /** Issuer domain names of the CA; CAA is checked when there is at least one. */
  readonly caaIdentities: readonly string[];
}

export interface ValidationRequest extends CaaQuestion {
  readonly type: AttemptedType;
  readonly token: string;
  /** `token || '.' || thumbprint` (RFC 8555 §8.1). */
  readonly keyAuthorization: string;
  /** Under the former base URLs, which the client may still know; for names made of the URL. */
  readonly formerAccountUrls?: readonly string[];
  /** For dns-persist-01. */
  readonly record?: WantedRecord;
  /** For email-reply-00: the part of the token that goes by mail. */
  readonly mailToken?: string;
  /** When the first attempt was asked for, on the node's monotonic clock. */
  readonly sinceMonoMs: number;
  /** How long to wait before this one. */
  readonly afterMs: number;
}

/** What the TXT record of dns-persist-01 has to say: see core/acme/persistent-record.ts. */
export interface WantedRecord {
  /** At which it is: the name itself, or one above it. */
  readonly domain: string;
  /** Any of these stands for this CA. */
  readonly issuers: readonly string[];
  /** Thumbprints of the keys that the account has and had. */
  readonly thumbprints: readonly string[];
  /** It has to speak for more than the name at which it is. */
  readonly isWide: boolean;
}

/** Problem types a failed validation may carry (RFC 8555 §6.7, dns-persist-01). */
export type ValidationFailure =
  | 'caa'
  | 'connection'
  | 'dns'
  | 'incorrectResponse'
  | 'persistExpired'
  | 'tls'
  | 'unauthorized'
  | 'rejectedIdentifier'
  | 'serverInternal';

export type ValidationResult =
  /** `untilMs`: what was found says itself when it ends. */
  | { readonly ok: true; readonly untilMs?: number }
  /** `detail` tells the client what was tried, where, and what came back. */
  | {
      readonly ok: false;
      readonly problem: ValidationFailure;
      readonly detail: string;
      /** Another attempt may succeed: what was not there can still be on its way. */
      readonly mayPass?: true;
    };
