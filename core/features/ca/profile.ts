// Named certificate profiles (draft-ietf-acme-profiles). ../acme/orders/profile.ts selects one.
// Invariant: everything a profile says about a certificate is in its terms, which are copied into
// the order. So even if the profile changes, every node issues the certificate that was ordered.

import type { CertificateTerms } from './issuance.ts';

export interface Profile {
  /** Shown on the start page. */
  readonly description: string;
  readonly terms: CertificateTerms;
  /** One must match each name (name-patterns.ts). If empty, all but identities are allowed. */
  readonly allowedIdentifiers: readonly string[];
  /** The EAB key IDs and account ids that may use it. If both are empty, any account may. */
  readonly allowedBindings: readonly string[];
  readonly allowedAccounts: readonly string[];
  /** Whether a manual renewal keeps the old certificate's subject. No order depends on this. */
  readonly keepsSubject?: boolean;
}

/** The CA or the profile that a directory is for. The main directory has neither. */
export interface Scope {
  /** The ID of a configured CA. */
  readonly ca?: string;
  readonly profile?: string;
}

/** The ID of a profile's description on the start page, to which the directory links. */
export function profileAnchor(name: string): string {
  return `profile-${name}`;
}

/** The path that a directory shares with its new-order and new-authz URLs. */
export function directoryPrefix({ ca, profile }: Scope): string {
  if (profile !== undefined) return `/acme/profile/${profile}`;
  return ca === undefined ? '/acme' : `/acme/${ca}`;
}
