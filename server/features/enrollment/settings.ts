// The settings of [tokens]: whose tokens can enroll with a profile, and for which names.
// Invariant: a section admits only workloads or people that the operator has identified by a claim.

import { combinationError } from '../../../core/features/acme/issuance/identities.ts';
import { hasPatternFor } from '../../../core/features/ca/name-patterns.ts';
import { NO_TENANT, type TokenRule } from '../../../core/features/enrollment/contract.ts';
import {
  type NameTemplate,
  readTemplate,
  sampleOf,
} from '../../../core/features/enrollment/name-template.ts';
import { EDITABLE_CLAIMS } from '../../../core/lib/claims.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { isConfidential } from '../../../io/http/secure-fetch.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import { quote } from '../../../io/printable.ts';
import { isUsable } from '../../ca/leaves/purposes.ts';
import type { Config, Settings } from '../../config/config.ts';
import type { Diagnostic } from '../../config/error.ts';
import type { Path } from '../../config/locate.ts';
import { UNLESS_DEFAULT } from '../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { type Violation, violation } from '../../config/violation.ts';
import { CLIENT_SETTINGS } from '../../openid/settings.ts';
import { lifetimeSecs, type NamedProfile, profilesIn, usagesOf } from '../ca/settings/profiles.ts';
import {
  hostOf,
  isForAnyMicrosoftTenant,
  missingClaimOf,
  PUBLIC_ISSUERS,
} from './public-issuers.ts';

const TOKENS = {
  issuer: {
    type: 'text',
    scope: 'cluster',
    format: 'text',
    required: true,
    example: 'https://gitlab.example.com',
    doc: 'The exact "iss" claim. Without jwks_url or jwks_file, its keys are discovered from it.',
  },
  audience: {
    type: 'text',
    scope: 'cluster',
    format: 'text',
    required: true,
    example: 'https://ca.example.com',
    doc: 'A value that the "aud" claim must have. With client_secret, it is the client ID.',
    knownAs: 'client_id',
    breaks: 'Any other service that receives tokens for this audience can enroll with them.',
  },
  client_secret: {
    type: 'text',
    scope: 'cluster',
    restricts: {
      ...UNLESS_DEFAULT,
      consequence: 'deleting client_secret would let bearer tokens enroll with this profile',
    },
    format: 'password',
    optional: true,
    example: 'a-secret',
    doc: 'With this, people log in at BASE_URL/login/PROFILE, and EST accepts no tokens for the profile.',
    breaks: 'The provider must allow the redirect URI BASE_URL/login/PROFILE/callback.',
  },
  ...CLIENT_SETTINGS,
  remind_days: {
    type: 'integer',
    scope: 'cluster',
    unit: 'days',
    min: 1,
    max: 365,
    optional: true,
    example: 14,
    doc: 'Mail each person through [notices] when their certificate has this long left.',
  },
  scopes: {
    type: 'texts',
    scope: 'cluster',
    format: 'text',
    min: 0,
    max: 20,
    default: ['profile', 'email'],
    doc: 'Scopes that a login requests besides "openid". Okta and Authelia also need "groups".',
  },
  jwks_url: {
    type: 'text',
    scope: 'cluster',
    format: 'url',
    optional: true,
    example: 'https://gitlab.example.com/oauth/discovery/keys',
    doc: "Where to fetch the issuer's public keys.",
  },
  jwks_file: {
    type: 'text',
    scope: 'node',
    format: 'path',
    optional: true,
    example: '/etc/akamu/jwks.json',
    doc: "A file with the issuer's public keys. A change to it applies at once.",
  },
  proxy: {
    type: 'text',
    scope: 'node',
    format: 'proxy-url',
    optional: true,
    example: 'http://proxy.example.com:3128',
    doc: 'HTTP proxy for requests to the issuer. The URL may include a user name and password.',
  },
  names: {
    type: 'texts',
    scope: 'cluster',
    format: 'text',
    min: 1,
    max: 16,
    required: true,
    example: ['dns:{project_id}.ci.example.com'],
    doc: "Templates of the certificate's names, with claims in braces.",
    breaks: 'Anyone who can choose such a claim can choose that part of the name.',
  },
  claims: {
    type: 'text-map',
    scope: 'cluster',
    nameFormat: 'text',
    format: 'text',
    max: 16,
    maxListed: 64,
    required: true,
    example: { namespace_id: '42', ref_protected: 'true' },
    doc: 'Claims that a token must have, each with its exact value, or with a list of which any value admits. Removing a claim needs a restart.',
    breaks: 'A public issuer signs tokens for anyone, so these must identify your organization.',
  },
} satisfies SettingTable;

const SECTIONS = {
  tokens: {
    type: 'section-map',
    nameFormat: 'profile-name',
    exampleName: 'tlsserver',
    onlyPermits: true,
    reloadable: true,
    max: 64,
    doc: 'Lets workloads enroll at est_listen_addr with an OIDC token, or people with a login, for the profile of this name.',
    keys: TOKENS,
  },
} satisfies SettingTable;

/** A warning that fails `config check`. The file still loads, because a backup may have it. */
export const BLOCKS = { blocksClients: true, reportedAs: 'warning' } as const;

export interface TokenConfig extends Values<typeof TOKENS> {}
export type LoginConfig = TokenConfig & { readonly clientSecret: string };

declare module '../../config/config.ts' {
  interface Config extends Values<typeof SECTIONS> {}
}

export const settings: Settings = {
  groups: [{ order: 85, keys: SECTIONS }],
  errors: [claimErrors, keyErrors, nameErrors, loginErrors, identityErrors].map(forEachSection),
  warnings: [sectionWarnings],
  reloadErrors: removedClaims,
};

/** The sections as the core uses them. */
export function tokenRules({ tokens }: Config): ReadonlyMap<string, TokenRule> {
  const rules = [...tokens].map(([profile, section]) => {
    const { issuer, audience } = section;
    const credential = isForPeople(section) ? 'login' : 'token';
    const claims = new Map([...section.claims].map(([claim, value]) => [claim, [value].flat()]));
    const names = section.names.flatMap(validTemplate);
    const missingClaim = missingClaimOf(section.issuer, section.claims);
    return [profile, { credential, issuer, audience, claims, names, missingClaim }] as const;
  });
  return new Map(rules);
}

export function isForPeople(section: TokenConfig | undefined): section is LoginConfig {
  return section?.clientSecret !== undefined;
}

export function sectionWarnings(config: Config): readonly Violation[] {
  const checks = [
    tenantWarnings,
    wildcardWarnings,
    paddingWarnings,
    profileWarnings,
    reminderWarnings,
  ];
  return [listenerWarnings, ...checks.map(forEachSection)].flatMap((check) => check(config));
}

/** A file that has loaded has a profile for each section. */
export function profileOf(config: Config, section: string): NamedProfile {
  return profilesIn(config).find(({ name }) => name === section)!;
}

function forEachSection(check: typeof nameErrors): (config: Config) => readonly Violation[] {
  return (config) => [...config.tokens].flatMap(([name, section]) => check(name, section, config));
}

function claimErrors(name: string, { issuer, claims }: TokenConfig): readonly Violation[] {
  const paths = [['tokens', name, 'claims']];
  const host = hostOf(issuer);
  const ids = PUBLIC_ISSUERS.get(host);
  const hasId = (claim: string) => [claims.get(claim) ?? ''].flat().every((id) => /^\d+$/.test(id));
  if (ids && !ids.some(hasId)) {
    const message = `${host} signs tokens for anyone, and a name there can pass to a new owner`;
    return violation(paths, message, `require your numeric ${ids.join(' or ')} in claims`);
  }
  if ([...claims.keys()].some((claim) => claim !== 'iss' && claim !== 'aud')) return [];
  return violation(
    paths,
    'every token of this issuer could enroll',
    'require a claim that identifies your workloads or people',
  );
}

function keyErrors(name: string, { issuer, jwksUrl, jwksFile }: TokenConfig): readonly Violation[] {
  const at = (key: string) => [['tokens', name, key]];
  if (jwksFile !== undefined) {
    if (jwksUrl === undefined) return [];
    return violation(at('jwks_file'), 'jwks_file and jwks_url are both set', 'remove one of them');
  }
  const url = jwksUrl ?? issuer;
  if (URL.canParse(url) && isConfidential(new URL(url))) return [];
  return violation(
    at(jwksUrl === undefined ? 'issuer' : 'jwks_url'),
    `the keys cannot be fetched securely from ${quote(url)}`,
    'set jwks_url to an https:// URL, or use jwks_file',
  );
}

function nameErrors(name: string, { names }: TokenConfig, config: Config): readonly Violation[] {
  const path: Path = ['tokens', name, 'names'];
  const profile = profilesIn(config).find((each) => each.name === name)?.profile;
  if (profile === undefined) {
    const fix = 'name this section after a profile, or add that profile';
    return violation([['tokens', name]], `there is no profile ${quote(name)}`, fix);
  }
  const conflict = combinationError(names.flatMap(validTemplate).map(sampleOf));
  if (conflict !== undefined) return violation([path], conflict, 'keep only one URI');
  return names.flatMap((text, index) => {
    const template = readTemplate(text);
    const paths = [[...path, index]];
    if (!template.ok) {
      const fix = 'correct it (see docs/topics/tokens.md)';
      return violation(paths, `this template is invalid: ${template.reason}`, fix);
    }
    const { type } = template.value;
    if (hasPatternFor(profile.allowedIdentifiers, type)) return [];
    const message = `the profile ${quote(name)} has no "${type}:" pattern to limit this name`;
    return violation(paths, message, 'add one to its allowed_identifiers');
  });
}

function loginErrors(name: string, section: TokenConfig, config: Config): readonly Violation[] {
  const at = (key: string) => [['tokens', name, key]];
  if (!isForPeople(section)) return [];
  if (new URL(config.baseUrl).protocol !== 'https:') {
    const message = "people's private keys would be sent unencrypted";
    return violation([['tokens', name]], message, 'use an https:// base_url');
  }
  if ((section.jwksUrl ?? section.jwksFile) === undefined) return [];
  const key = section.jwksUrl === undefined ? 'jwks_file' : 'jwks_url';
  return violation(at(key), 'a login always discovers the keys from issuer', `remove ${key}`);
}

/** Sections for workloads are exempt, because one that was once valid must still load. */
function identityErrors(name: string, section: TokenConfig): readonly Violation[] {
  if (!isForPeople(section)) return [];
  const { issuer, claims, names } = section;
  const at = (key: string) => [['tokens', name, key]];
  if (hostOf(issuer) === 'accounts.google.com' && !claims.has('hd')) {
    const message = 'a personal Google account can have a verified address in your domain';
    return violation(at('claims'), message, 'require hd = "YOUR_DOMAIN" in claims');
  }
  if (isForAnyMicrosoftTenant(issuer)) {
    const message = 'this issuer also signs for accounts outside your organization';
    return violation(at('issuer'), message, 'use https://login.microsoftonline.com/TENANT_ID/v2.0');
  }
  const placeholders = names.flatMap(validTemplate).flatMap((each) => each.placeholders);
  const used = [...claims.keys(), ...placeholders.map(({ claim }) => claim)];
  const editable = used.find((claim) => EDITABLE_CLAIMS.includes(claim));
  if (editable === undefined) return [];
  const message = `people who can edit their ${editable} could pass for someone else`;
  const fix = 'use "email", "upn", "sub", or a claim that only administrators set';
  return violation(at(claims.has(editable) ? 'claims' : 'names'), message, fix);
}

function validTemplate(text: string): readonly NameTemplate[] {
  const reading = readTemplate(text);
  return reading.ok ? [reading.value] : [];
}

function tenantWarnings(name: string, section: TokenConfig): readonly Violation[] {
  const claim = missingClaimOf(section.issuer, section.claims);
  if (claim === undefined) return [];
  const message = `[tokens.${name}] refuses every token, because ${NO_TENANT}`;
  const fix = `also require the claim "${claim}", with its exact value`;
  return blocking(['tokens', name, 'claims'], message, fix);
}

function paddingWarnings(name: string, section: TokenConfig): readonly Violation[] {
  const { issuer, audience, clientSecret = '', claims } = section;
  const isPadded = (text: string) => text !== text.trim();
  const check = (path: Path, values: readonly string[]): readonly Violation[] => {
    if (!values.some(isPadded)) return [];
    const message = `${path.at(-1)} in [tokens.${name}] has white space around its value`;
    const paths = [['tokens', name, ...path]];
    return [
      { paths, message, fix: 'remove the white space', ...(values.every(isPadded) && BLOCKS) },
    ];
  };
  const texts = Object.entries({ issuer, audience, client_secret: clientSecret });
  return [
    ...texts.flatMap(([key, text]) => check([key], [text])),
    ...[...claims].flatMap(([claim, value]) => check(['claims', claim], [value].flat())),
  ];
}

function profileWarnings(name: string, section: TokenConfig, config: Config): readonly Violation[] {
  const { path, profile } = profileOf(config, name);
  const { purposes, keyUsages } = usagesOf(profile);
  if (!isUsable(purposes, keyUsages)) {
    const message = `[tokens.${name}] refuses every token, because the profile's key_usage suits none of its eku`;
    return blocking([...path, 'key_usage'], message, 'add "digital_signature"');
  }
  if (!isForPeople(section)) return [];
  const types = profile.allowedKeyTypes;
  if (types.length > 0 && !types.some((type) => /^(?:rsa|ec):/.test(type))) {
    const message = `browsers cannot import the keys that [tokens.${name}] would generate`;
    return blocking([...path, 'allowed_key_types'], message, 'add "rsa:2048" or "ec:P-256"');
  }
  if (purposes.includes(OID.clientAuth)) return [];
  const message = `servers will reject the client certificates of [tokens.${name}]`;
  const paths = [[...path, 'eku'], path];
  // People may log in only for S/MIME.
  const severity = !purposes.includes(OID.emailProtection) && BLOCKS;
  return [{ paths, message, fix: 'add "client_auth" to the profile\'s eku', ...severity }];
}

function reminderWarnings(
  name: string,
  section: TokenConfig,
  config: Config,
): readonly Violation[] {
  const { remindDays, names } = section;
  if (remindDays === undefined) return [];
  const path = ['tokens', name, 'remind_days'];
  if (!isForPeople(section) || !names.some((each) => each.startsWith('email:'))) {
    const fix = 'remove remind_days, or set client_secret and an "email:" name';
    return blocking(path, 'reminders need a login that certifies an email address', fix);
  }
  if (!hasMailServer(config)) {
    const fix = 'set smtp_url and mail_from in [notices]';
    return blocking(path, 'reminders need a mail server', fix);
  }
  if (2 * remindDays * DAY_MS <= lifetimeSecs(config, profileOf(config, name).profile) * 1000)
    return [];
  const fix = "lower it, or raise the profile's validity_days";
  return blocking(path, "remind_days is more than half of a certificate's lifetime", fix);
}

export function hasMailServer({ notices }: Config): boolean {
  return notices.smtpUrl !== undefined && notices.mailFrom !== undefined;
}

function blocking(path: Path, message: string, fix: string): readonly Violation[] {
  return [{ paths: [path], message, fix, ...BLOCKS }];
}

function wildcardWarnings(name: string, { claims }: TokenConfig): readonly Violation[] {
  return [...claims].flatMap(([claim, value]) => {
    if (![value].flat().some((each) => each.includes('*'))) return [];
    const message = `"*" is not a wildcard, so the claim ${quote(claim)} must be exactly this text`;
    return violation([['tokens', name, 'claims', claim]], message, 'require an exact value');
  });
}

function listenerWarnings({ tokens, estListenAddr, gossip }: Config): readonly Violation[] {
  const [name] = [...tokens].find(([, section]) => !isForPeople(section)) ?? [];
  if (name === undefined || estListenAddr !== undefined) return [];
  const message = 'this node accepts no tokens, because EST is off';
  const fix = 'set est_listen_addr, and restart; or for people, set client_secret';
  // In a cluster, workloads may use the other nodes.
  return [{ paths: [['tokens', name]], message, fix, ...(gossip === undefined && BLOCKS) }];
}

/** A truncated file can lose a claim, and no value of a claim could confirm its removal. */
function removedClaims(current: Config, loaded: Config): readonly Diagnostic[] {
  return [...loaded.tokens].flatMap(([name, { claims }]) => {
    const before = [...(current.tokens.get(name)?.claims.keys() ?? [])];
    return before
      .filter((claim) => !claims.has(claim))
      .map((claim) => ({
        path: ['tokens', name, 'claims'],
        at: 'key',
        message: `deleting the claim ${quote(claim)} would lift a restriction`,
        fix: 'restore it, or confirm the change by restarting the node',
      }));
  });
}
