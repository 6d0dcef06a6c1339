// What a host sends to enroll a device, a workload or a person, and what a refusal tells it.
// Invariant: a command holds no password or token, because commands can be recorded.

import { toBase64Url, toUtf8 } from '../../lib/bytes.ts';
import type { JsonObject } from '../../lib/json.ts';
import type { Primitives } from '../../lib/primitives.ts';
import type { DirectCommand } from '../acme/issuance/direct.ts';
import type { ProblemType } from '../acme/web/problem.ts';
import type { NameTemplate } from './name-template.ts';

/** Whose tokens can enroll with a profile, and for which names. */
export interface TokenRule {
  /** The only credential that it accepts. */
  readonly credential: TokenCredential['type'];
  readonly issuer: string;
  readonly audience: string;
  /** Each claim must have one of its values. */
  readonly claims: ReadonlyMap<string, readonly string[]>;
  /** If set, `claims` would admit strangers without this claim, so the rule refuses every token. */
  readonly missingClaim?: string | undefined;
  readonly names: readonly NameTemplate[];
}

declare module '../acme/policy.ts' {
  interface Policy {
    /** By the name of their profile. */
    readonly tokens?: ReadonlyMap<string, TokenRule>;
  }
}

/** An EAB key's ID, and the MAC of `PASSWORD_LABEL` under a password of `length` characters. */
export interface PasswordCredential {
  readonly type: 'password';
  readonly kid: string;
  readonly length: number;
  readonly mac: string;
}

/** A certificate in base64. The TLS handshake has proved that the device has its key. */
export interface CertificateCredential {
  readonly type: 'certificate';
  readonly der: string;
}

/** The claims of a JWT. The host has verified its signature with a key of the issuer in `iss`. */
export interface TokenCredential {
  /** A workload has sent a bearer `token`, or the host has got an ID token from a person's `login`. */
  readonly type: 'token' | 'login';
  readonly claims: JsonObject;
}

export type Credential = PasswordCredential | CertificateCredential | TokenCredential;

/** With a token, `identifiers` has only the CSR's SANs. */
export interface EnrollCommand extends Omit<DirectCommand, 'days'> {
  readonly credential: Credential;
  /** The values of those `identifiers` that the CSR has as a common name. */
  readonly commonNames?: readonly string[] | undefined;
  /** A profile or a CA: see label.ts. */
  readonly label?: string | undefined;
  /** The address or network against whose limits the device counts, if it has one. */
  readonly client?: string | undefined;
}

/** The `details` of a refusal, unless the runtime refuses the command. */
export type RefusalDetails = {
  readonly problem: ProblemType;
  /** Whether the device has proved its credential. */
  readonly isAuthenticated: boolean;
  /** The password is right, but its single-use key belongs to another private key or account. */
  readonly isUsedUp?: true;
  readonly retryAfter?: string;
  /** For operators only, because it may have configured values. */
  readonly explanation?: string;
};

export const NO_TOKENS =
  'this label accepts no tokens; use /.well-known/est/PROFILE/simpleenroll, for a [tokens.PROFILE] section without client_secret';

export const NO_TENANT =
  'its issuer signs tokens for anyone, and no required claim identifies an organization';

export const PASSWORD_LABEL = 'est password';

export function passwordCredential(
  { hmac }: Pick<Primitives, 'hmac'>,
  kid: string,
  password: string,
): PasswordCredential {
  const mac = toBase64Url(hmac('sha256', toUtf8(password), PASSWORD_LABEL));
  return { type: 'password', kid, length: password.length, mac };
}
