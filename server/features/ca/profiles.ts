// Converts the configured profiles into those offered to clients. Invariant: every offered profile
// can be issued; one with an EKU that its CA certificate does not allow is left out, with a
// warning. Never here: config syntax (server/config), who may use a profile.

import type { CertificateTerms } from '../../../core/features/ca/issuance.ts';
import type { Profile } from '../../../core/features/ca/profile.ts';
import type { Log } from '../../../io/log.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import { type ProfileConfig, profilesIn, usagesOf, validitySecsOf } from './settings/profiles.ts';

/** Looks up the issuing CA by a configured ID; undefined if that CA is not open. */
export type Issuing = (ca: string) => CertificateAuthority | undefined;

interface Reading {
  readonly name: string;
  /** The profile, or why it is unavailable and how to fix that. */
  readonly result: Profile | { readonly reason: string; readonly fix: string };
}

/** Profiles by name, in the order of the file. */
export function buildProfiles(config: Config, issuing: Issuing): ReadonlyMap<string, Profile> {
  return new Map(
    readings(config, issuing).flatMap(({ name, result }) => {
      return 'reason' in result ? [] : [[name, result]];
    }),
  );
}

/** Logs which profiles are not offered, and why. */
export function warnOfProfiles(config: Config, issuing: Issuing, log: Log): void {
  for (const fields of unavailableProfiles(config, issuing)) {
    log.warn('ca', 'profile is unavailable', fields);
  }
}

export function unavailableProfiles(config: Config, issuing: Issuing) {
  return readings(config, issuing).flatMap(({ name: profile, result }) => {
    return 'reason' in result ? [{ profile, ...result }] : [];
  });
}

function readings(config: Config, issuing: Issuing): readonly Reading[] {
  const standard = config.ca.find(({ isDefault }) => isDefault)!;
  return profilesIn(config).map(({ name, profile }): Reading => {
    const id = profile.ca ?? standard.id;
    const authority = issuing(id);
    const ca = config.ca.find((one) => one.id === id);
    if (authority === undefined || ca === undefined) {
      const fix = 'restart the server to load that CA';
      return { name, result: { reason: `its CA "${id}" was added after the server started`, fix } };
    }
    const content = contentOf(profile);
    const forbidden = content.purposes.find((one) => !authority.limits.allowsPurpose(one));
    if (forbidden !== undefined) {
      const reason = `the certificate of CA "${authority.id}" does not allow the eku ${forbidden}`;
      return { name, result: { reason, fix: 'remove it from eku, or choose another ca' } };
    }
    const { description, allowedIdentifiers, allowedBindings, allowedAccounts } = profile;
    const validityMs = validitySecsOf(profile, ca.validityDays) * 1000;
    const terms = { ca: authority.id, validityMs, ...content };
    const allowed = { allowedIdentifiers, allowedBindings, allowedAccounts };
    const keepsSubject = profile.subject.keepOnRenewal;
    return { name, result: { description, terms, ...allowed, keepsSubject } };
  });
}

function contentOf(profile: ProfileConfig): Omit<CertificateTerms, 'ca' | 'validityMs'> {
  const { allowedKeyTypes, subject, revocation } = profile;
  const fields = Object.entries(subject).filter(([, value]) => typeof value === 'string');
  return {
    ...usagesOf(profile),
    ...(allowedKeyTypes.length > 0 && { keyTypes: allowedKeyTypes }),
    subject: Object.fromEntries(fields),
    hasCommonName: subject.commonName,
    isRevocable: revocation,
  };
}
