// The settings of [profiles]: kinds of certificates that clients choose from by name.
// Invariant: each name refers to exactly one profile, and some CA can issue for it.

import type { CertificateTerms } from '../../../../core/features/ca/issuance.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { quote } from '../../../../io/printable.ts';
import { purposeOid } from '../../../ca/leaves/purposes.ts';
import type { Config } from '../../../config/config.ts';
import type { Diagnostic } from '../../../config/error.ts';
import type { Path } from '../../../config/locate.ts';
import { ALLOWLIST, type Restriction } from '../../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../../config/setting/setting.ts';
import { type Violation, violation } from '../../../config/violation.ts';

const DAY_SECS = 86_400;
/** A stolen key stays usable this long without revocation. Public CAs allow no more either. */
const MAX_UNREVOCABLE_SECS = 7 * DAY_SECS;
/** macOS and iOS apply this limit to TLS server certificates from private roots too. */
const MAX_APPLE_DAYS = 825;

/** RFC 5280 §4.2.1.3, the usages an end-entity certificate can carry. */
export const KEY_USAGES = {
  digital_signature: 'digitalSignature',
  content_commitment: 'contentCommitment',
  key_encipherment: 'keyEncipherment',
  data_encipherment: 'dataEncipherment',
  key_agreement: 'keyAgreement',
} as const;

const ISSUER: Restriction = whenProfileChanges(
  (before, after, config) => caOf(config, before) !== caOf(config, after),
);

const LIFETIME: Restriction = whenProfileChanges(
  (before, after, config) => lifetimeSecs(config, after) > lifetimeSecs(config, before),
);

const PURPOSES: Restriction = whenProfileChanges((before, after) =>
  usagesOf(after).purposes.some((oid) => !usagesOf(before).purposes.includes(oid)),
);

/** While one of the two lists remains, the other only permits. */
const USERS: Restriction = whenProfileChanges(
  (_, after) => after.allowedBindings.length + after.allowedAccounts.length === 0,
);

const USER_LIST = {
  type: 'texts',
  scope: 'cluster',
  restricts: USERS,
  format: 'key-identifier',
  min: 0,
  max: 1000,
  default: [],
} as const;
export const NAME_PART = {
  type: 'text',
  scope: 'cluster',
  format: 'operator-name',
  optional: true,
} as const;

const SUBJECT = {
  common_name: {
    type: 'flag',
    scope: 'cluster',
    default: true,
    doc: 'Use the first DNS name as the common name (CN), as in certificates without a profile.',
    breaks: 'Some older software and certificate lists show no name without it.',
  },
  organization: {
    ...NAME_PART,
    example: 'Example Corp',
    doc: 'Organization (O).',
    breaks: 'Software that authorizes by subject may rely on it.',
  },
  organizational_unit: {
    ...NAME_PART,
    example: 'Web',
    doc: 'Organizational unit (OU).',
    breaks: 'Software that authorizes by subject may rely on it.',
  },
  country: {
    ...NAME_PART,
    format: 'country',
    example: 'DE',
    doc: 'Country (C), as two capital letters.',
  },
  state: { ...NAME_PART, example: 'Bavaria', doc: 'State or province (ST).' },
  locality: { ...NAME_PART, example: 'Munich', doc: 'Locality (L).' },
  keep_on_renewal: {
    type: 'flag',
    scope: 'cluster',
    default: false,
    doc: 'When an operator renews a certificate, copy its whole subject instead of using these fields.',
    breaks:
      'Without it, software that authorizes by subject may reject the renewal of an imported certificate.',
  },
} satisfies SettingTable;

const PROFILE = {
  description: {
    type: 'text',
    scope: 'cluster',
    format: 'text',
    required: true,
    example: 'TLS server certificates',
    doc: 'Description of the profile, published on the start page.',
  },
  ca: {
    type: 'text',
    scope: 'cluster',
    restricts: ISSUER,
    format: 'ca-id',
    optional: true,
    example: 'default',
    doc: 'ID of the [[ca]] that issues these certificates.',
    breaks: "Clients must trust that CA's root. If unset, the default CA is used.",
  },
  validity_days: {
    type: 'integer',
    scope: 'cluster',
    restricts: LIFETIME,
    unit: 'days',
    min: 1,
    max: 3650,
    optional: true,
    example: 90,
    doc: "Certificate lifetime. If unset, the CA's validity_days applies.",
  },
  validity_secs: {
    type: 'integer',
    scope: 'cluster',
    restricts: LIFETIME,
    unit: 'seconds',
    min: 300,
    max: 315360000,
    optional: true,
    example: 576000,
    doc: 'Certificate lifetime in seconds, for short-lived certificates. Overrides validity_days.',
    breaks: 'Clients that check for renewal once a day need a lifetime of more than a day.',
  },
  revocation: {
    type: 'flag',
    scope: 'cluster',
    default: true,
    doc:
      'Include CRL and OCSP URLs in certificates. If false, certificates get the noRevAvail ' +
      'extension instead (RFC 9608).',
    breaks:
      'A stolen key then works until the certificate expires, so disable this only for ' +
      'short-lived certificates.',
  },
  key_usage: {
    type: 'choices',
    scope: 'cluster',
    restricts: ALLOWLIST,
    values: Object.keys(KEY_USAGES) as (keyof typeof KEY_USAGES)[],
    min: 1,
    default: ['digital_signature'],
    doc: 'Key usages (RFC 5280 §4.2.1.3).',
    breaks: 'Software rejects a certificate for any use that is not listed.',
  },
  eku: {
    type: 'texts',
    scope: 'cluster',
    restricts: PURPOSES,
    format: 'eku',
    min: 1,
    max: 16,
    default: ['server_auth'],
    doc: 'Extended key usages (EKUs, RFC 5280 §4.2.1.12), as names or OIDs.',
    breaks: 'Software rejects a certificate for any use that is not listed.',
  },
  allowed_key_types: {
    type: 'choices',
    scope: 'cluster',
    restricts: ALLOWLIST,
    values: KEY_TYPES,
    min: 0,
    default: [],
    example: ['ec:P-256', 'ec:P-384'],
    doc: 'Key types allowed in CSRs. If empty, all are allowed.',
  },
  allowed_identifiers: {
    type: 'texts',
    scope: 'cluster',
    restricts: ALLOWLIST,
    format: 'identifier-pattern',
    min: 0,
    max: 64,
    default: [],
    example: ['dns:.*\\.example\\.com'],
    doc:
      'Patterns for the names that this profile allows: a type, a colon and a regular ' +
      'expression. Every name must match one of them. If empty, all names that ACME can ' +
      'validate are allowed. With "cn:", "email:", "uri:" or "upn:", operators can also ' +
      'issue certificates for people and workloads.',
  },
  allowed_bindings: {
    ...USER_LIST,
    example: ['kid-1'],
    doc:
      'IDs of the EAB keys whose accounts may use this profile. If both this and ' +
      'allowed_accounts are empty, any account may use it, unless it signs OCSP responses.',
  },
  allowed_accounts: {
    ...USER_LIST,
    example: ['ZUXC9ALsJjXfdzGr4qXXfuwRxv0'],
    doc:
      'IDs of other accounts that may use this profile. The ID follows /acme/account/ in the ' +
      'account URL. The workloads and people of a [tokens] section need not be listed.',
  },
  subject: {
    type: 'section',
    doc: 'Subject fields of the certificates.',
    breaks: 'The subject is left empty if the CA certificate has name constraints on subjects.',
    keys: SUBJECT,
  },
} satisfies SettingTable;

const PROFILES = {
  providers: {
    type: 'section-map',
    nameFormat: 'profile-name',
    exampleName: 'local',
    onlyPermits: true,
    max: 16,
    doc: 'Profile providers, under names you choose.',
    breaks: "Without profiles, certificates are issued for TLS and last the CA's validity_days.",
    keys: {
      type: {
        type: 'choice',
        scope: 'cluster',
        values: ['builtin'],
        required: true,
        example: 'builtin',
        doc: 'Provider type. Only "builtin" is supported, which reads profiles from this file.',
      },
      profiles: {
        type: 'section-map',
        nameFormat: 'profile-name',
        exampleName: 'tlsserver',
        onlyPermits: true,
        max: 64,
        doc: 'A profile, under the name that clients request.',
        breaks: 'Requests for an unknown profile are rejected.',
        keys: PROFILE,
      },
    },
  },
} satisfies SettingTable;

export const PROFILE_SECTIONS = {
  profiles: {
    type: 'section',
    reloadable: true,
    doc: 'Certificate profiles that clients can request by name.',
    breaks: 'If you remove a profile, clients that request it are rejected.',
    keys: PROFILES,
  },
} satisfies SettingTable;

export interface ProfileConfig extends Values<typeof PROFILE> {}
export interface SubjectConfig extends Values<typeof SUBJECT> {}

declare module '../../../config/config.ts' {
  interface Config extends Values<typeof PROFILE_SECTIONS> {}
}

export interface NamedProfile {
  readonly name: string;
  readonly path: Path;
  readonly profile: ProfileConfig;
}

/** The profiles of all providers, in the order of the file. */
export function profilesIn({ profiles }: Config): readonly NamedProfile[] {
  return [...profiles.providers].flatMap(([provider, { profiles: own }]) => {
    return [...own].map(([name, profile]) => {
      return { name, path: ['profiles', 'providers', provider, 'profiles', name], profile };
    });
  });
}

export function validitySecsOf(
  { validityDays, validitySecs }: ProfileConfig,
  caDays: number,
): number {
  return validitySecs ?? (validityDays ?? caDays) * DAY_SECS;
}

export function caOf({ ca }: Config, profile: ProfileConfig): Config['ca'][number] | undefined {
  return ca.find(({ id, isDefault }) => id === profile.ca || (!profile.ca && isDefault));
}

export function lifetimeSecs(config: Config, profile: ProfileConfig): number {
  return validitySecsOf(profile, caOf(config, profile)?.validityDays ?? 0);
}

/** Judges a deletion by the whole profile. `config` has the CAs that stay active until a restart. */
function whenProfileChanges(
  permitsMore: (before: ProfileConfig, after: ProfileConfig, config: Config) => boolean,
): Restriction {
  return {
    isLiftedBy: ({ path, current, loaded }) => {
      const profileIn = (config: Config) =>
        profilesIn(config).find(({ name }) => name === path.at(-2))!.profile;
      return permitsMore(profileIn(current), profileIn(loaded), current);
    },
  };
}

/** An EKU that is listed twice, or by both name and OID, counts once. */
export function usagesOf(profile: ProfileConfig): Pick<CertificateTerms, 'keyUsages' | 'purposes'> {
  return {
    keyUsages: profile.keyUsage.map((usage) => KEY_USAGES[usage]),
    purposes: [...new Set(profile.eku.map(purposeOid))],
  };
}

/** Whether a CA offers the default certificate. Unless set, a profile for it turns that off. */
export function issuesWithoutProfile(config: Config, ca: Config['ca'][number]): boolean {
  return ca.isDefault || !(ca.requireProfile ?? hasProfile(config, ca));
}

/** Whether a CA accepts no orders, and only serves revocation. */
export function isRetired(config: Config, ca: Config['ca'][number]): boolean {
  return !issuesWithoutProfile(config, ca) && !hasProfile(config, ca);
}

function hasProfile(config: Config, { id }: Config['ca'][number]): boolean {
  return profilesIn(config).some(({ profile }) => profile.ca === id);
}

/** Whether a CA other than the default offers the default certificate, and no setting reports so. */
function isOpenByOmission(config: Config, ca: Config['ca'][number]): boolean {
  return !ca.isDefault && ca.requireProfile === undefined && issuesWithoutProfile(config, ca);
}

export function requireProfileErrors({ ca }: Config): readonly Violation[] {
  const index = ca.findIndex(({ isDefault, requireProfile }) => isDefault && requireProfile);
  if (index < 0) return [];
  const message = 'require_profile does not apply to the default CA';
  const fix = 'remove it; to impose a profile on all accounts, set profile in [policy]';
  return [{ paths: [['ca', index, 'require_profile']], message, fix }];
}

/** Such a CA may be a retired one, which earlier releases did not let issue. */
export function openCaWarnings(config: Config): readonly Violation[] {
  return config.ca.flatMap((ca, index) => {
    if (!isOpenByOmission(config, ca)) return [];
    const message = `the CA ${quote(ca.id)} issues to all accounts at /acme/${ca.id}/directory`;
    const fix = 'set require_profile = false to confirm that, or true if the CA is retired';
    const section = ['ca', index];
    return violation([[...section, 'id'], section], message, fix);
  });
}

/** The CAs that have lost their last profile, or their `require_profile`. */
export function openedCaErrors(current: Config, next: Config): readonly Diagnostic[] {
  return next.ca.flatMap((ca, index) => {
    const before = current.ca.find(({ id }) => id === ca.id);
    const wasClosed = before !== undefined && !issuesWithoutProfile(current, before);
    if (!wasClosed || !isOpenByOmission(next, ca)) return [];
    const message = `the CA ${quote(ca.id)} would issue to all accounts`;
    const fix = 'set require_profile = true in its [[ca]], or false to confirm the change';
    return [{ path: ['ca', index], at: 'key', message, fix } as const];
  });
}

export function profileErrors(config: Config): readonly Violation[] {
  const all = profilesIn(config);
  const ids = config.ca.map(({ id }) => id);
  return all.flatMap(({ name, path, profile }, index): readonly Violation[] => {
    const found: Violation[] = [];
    const report = (paths: readonly Path[], message: string, fix: string): void => {
      found.push({ paths: [...paths, path], message, fix });
    };
    const twin = all.slice(0, index).find((other) => other.name === name);
    if (twin !== undefined) {
      report([path, twin.path], `two profiles are named ${quote(name)}`, 'rename one of them');
    }
    if (profile.ca !== undefined && !ids.includes(profile.ca)) {
      const message = `there is no CA with the ID ${quote(profile.ca)}`;
      report([[...path, 'ca']], message, `use one of: ${ids.join(', ')}`);
    }
    return found;
  });
}

export function profileWarnings(config: Config): readonly Violation[] {
  return profilesIn(config).flatMap(({ path, profile }): readonly Violation[] => {
    const secs = lifetimeSecs(config, profile);
    if (profile.revocation || secs <= MAX_UNREVOCABLE_SECS) return [];
    const days = Math.floor(secs / DAY_SECS);
    const message = `clients cannot check these certificates for revocation, and they last ${days} days`;
    const fix = 'set validity_days to at most 7, or remove revocation = false';
    return [{ paths: [[...path, 'revocation']], message, fix }];
  });
}

/** Warns at each setting that gives TLS server certificates a lifetime that Apple devices reject. */
export function lifetimeWarnings(config: Config): readonly Violation[] {
  const ofCas = config.ca.flatMap((ca, index) => {
    if (isRetired(config, ca)) return [];
    return { path: ['ca', index, 'validity_days'], secs: ca.validityDays * DAY_SECS };
  });
  const ofProfiles = profilesIn(config)
    .filter(({ profile }) => usagesOf(profile).purposes.includes(OID.serverAuth))
    .map(({ path, profile }) => {
      const key = profile.validitySecs === undefined ? 'validity_days' : 'validity_secs';
      return { path: [...path, key], secs: validitySecsOf(profile, 0) };
    });
  const message = `macOS and iOS reject lifetimes over ${MAX_APPLE_DAYS} days`;
  const fix = `use at most ${MAX_APPLE_DAYS} days, unless no Apple device is a client`;
  return [...ofCas, ...ofProfiles]
    .filter(({ secs }) => secs > MAX_APPLE_DAYS * DAY_SECS)
    .map(({ path }) => ({ paths: [path], message, fix }));
}
