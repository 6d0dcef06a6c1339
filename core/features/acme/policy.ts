// The settings of ACME in the form that the core uses. The shell parses it and applies defaults.
// Invariant: plain data, replaced as a whole when the configuration is reloaded.

import type { Fingerprints, NodeLabel } from '../../gossip/contract.ts';
import type { AttestationPolicy } from '../../lib/attestation.ts';
import type { Identifier } from '../../lib/names/identifier.ts';
import type { HeldPolicy } from '../../runtime/held-entries.ts';
import type { CaPolicy, IssuerPolicy } from '../ca/policy.ts';
import type { Profile } from '../ca/profile.ts';
import type { LogPolicy } from '../issuance-log/contract.ts';
import type { OrderRules } from './contract/rules.ts';
import type { ChallengeType } from './contract/validation.ts';

/** Which email addresses may be certified (RFC 8823), and the limits on challenge emails. */
export interface MailPolicy {
  /** The sender of challenge emails. */
  readonly from: string;
  /** Only addresses at these domains are certified. */
  readonly domains: readonly string[];
  readonly mailsPerMailboxHour: number;
  readonly mailsPerAccountHour: number;
}

export interface Policy extends HeldPolicy {
  /** Public URL without a trailing slash; every URL a client sees begins with it. */
  readonly baseUrl: string;
  /** Former public URLs that clients may still use. */
  readonly formerBaseUrls: readonly string[];
  /** The hosts at which clients and operators may reach this node and its configured peers. */
  readonly ownHosts?: readonly Identifier[];
  readonly cas: readonly [CaPolicy, ...CaPolicy[]];
  /** The standing of the CAs' keys. One that is not listed is trusted. */
  readonly issuers?: readonly IssuerPolicy[];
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
  /** Whether an order for hosts that has no profile gets clientAuth too. */
  readonly defaultClientAuth?: boolean;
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
  /** How long certificates are kept after they expire. If absent, forever. */
  readonly retentionMs?: number;
  /** The settings that every node of a cluster must share. */
  readonly fingerprints?: Fingerprints;
  readonly label?: NodeLabel;
}

export function profileNamed({ profiles }: Policy, name: string | undefined): Profile | undefined {
  return name === undefined ? undefined : profiles?.get(name);
}
