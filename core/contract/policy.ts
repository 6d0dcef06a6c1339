// The configuration in the form that the core uses. The shell parses it and applies defaults.
// Invariant: plain data, replaced as a whole when the configuration is reloaded.

import type { AttestationPolicy } from '../features/acme/contract/attestation.ts';
import type { Profile } from '../features/acme/contract/profile.ts';
import type { OrderRules } from '../features/acme/contract/rules.ts';
import type { ChallengeType } from '../features/acme/contract/validation.ts';
import type { LogPolicy } from '../features/issuance-log/contract.ts';
import type { Fingerprints } from '../gossip/contract.ts';
import type { NameConstraints } from '../lib/names/name-constraints.ts';

export interface CaPolicy {
  readonly id: string;
  /** For a successor issuer after a re-key: the id of the configured CA. */
  readonly successorOf?: string;
  /** PEM of everything after the leaf, and the same with the root at its end. */
  readonly chainPem: string;
  readonly fullChainPem: string;
  readonly rootPem: string;
  /** A second chain and its root, while the CA moves from one root to another. */
  readonly alternate?: { readonly chainPem: string; readonly rootPem: string };
  /** The root's CRL, in padded base64. */
  readonly rootListDer?: string;
  /** SHA-256 of the CA's own public keys (base64url), which no leaf may use. */
  readonly keyHashes: readonly string[];
  /** The key identifier its certificates name in authorityKeyIdentifier, unpadded base64url. */
  readonly keyId: string;
  readonly validityMs: number;
  /** The validity period of its certificate, Unix ms. */
  readonly validFromMs: number;
  readonly validUntilMs: number;
  /** Its directory offers the default certificate. The default CA's always does. */
  readonly issuesWithoutProfile?: boolean;
  /** Its parent has revoked it. It issues nothing, but still publishes its CRL. */
  readonly isRevoked?: boolean;
  readonly crlNextUpdateMs: number;
  /** Its issuer domain names in CAA records (RFC 8659 §4.2). If empty, CAA is not checked. */
  readonly caaIdentities: readonly string[];
  /** The name constraints of each certificate in its chain. */
  readonly nameConstraints: readonly NameConstraints[];
  /** Whether the chain allows TLS server certificates. */
  readonly isForServers: boolean;
  /** Whether the chain allows S/MIME certificates. */
  readonly isForMail: boolean;
}

/** Which email addresses may be certified (RFC 8823), and the limits on challenge emails. */
export interface MailPolicy {
  /** The sender of challenge emails. */
  readonly from: string;
  /** Only addresses at these domains are certified. */
  readonly domains: readonly string[];
  readonly mailsPerMailboxHour: number;
  readonly mailsPerAccountHour: number;
}

export interface Policy {
  /** Public URL without a trailing slash; every URL a client sees begins with it. */
  readonly baseUrl: string;
  /** Former public URLs that clients may still use. */
  readonly formerBaseUrls: readonly string[];
  readonly cas: readonly [CaPolicy, ...CaPolicy[]];
  readonly challengeTypes: readonly ChallengeType[];
  /** If absent, device attestation is disabled. */
  readonly attestation?: AttestationPolicy;
  /** If absent, email identifiers are disabled. */
  readonly mail?: MailPolicy;
  /** Whether an authorization can cover subdomains (RFC 9444). */
  readonly allowsSubdomains?: boolean;
  /** The limits for STAR orders (RFC 8739). If absent, they are disabled. */
  readonly autoRenewal?: { readonly minLifetimeMs: number; readonly maxDurationMs: number };
  readonly orderExpiryMs: number;
  readonly authorizationExpiryMs: number;
  /** For how long a failing challenge is retried (RFC 8555 §8.2). */
  readonly validationRetryMs: number;
  readonly externalAccountRequired: boolean;
  /** EAB keys (RFC 8555 §7.3.4) by key ID. */
  readonly eabKeys: ReadonlyMap<string, Uint8Array>;
  /** The EAB keys that may bind any number of accounts. */
  readonly sharedEabKeys?: ReadonlySet<string>;
  /** Retry-After for renewal information (RFC 9773 §4.3). */
  readonly renewalRetryAfterSecs: number;
  readonly renewalExplanationUrl?: string;
  readonly termsOfServiceUrl?: string;
  readonly websiteUrl?: string;
  /** If absent, the issuance log is disabled. */
  readonly log?: LogPolicy;
  readonly profiles?: ReadonlyMap<string, Profile>;
  /** Name policy and rate limits. If absent, only the CAs' own constraints apply. */
  readonly rules?: OrderRules;
  /** The settings that every node of a cluster must share. */
  readonly fingerprints?: Fingerprints;
}

/** The CA that issues if no profile or directory selects another. */
export function issuingCa(policy: Policy): CaPolicy {
  return policy.cas[0];
}

/** The default CA with its original key. Its certificates have the URLs without a CA id. */
export function defaultCa(policy: Policy): CaPolicy {
  return policy.cas.find(({ successorOf }) => successorOf === undefined) ?? policy.cas[0];
}

export function caById(policy: Policy, id: string): CaPolicy | undefined {
  return policy.cas.find((ca) => ca.id === id);
}
