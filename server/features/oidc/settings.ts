// The settings of [oidc]: the provider, Akamu's registration there, and who gets which role.

import { EDITABLE_CLAIMS } from '../../../core/lib/claims.ts';
import type { Role } from '../../../core/lib/role.ts';
import { isConfidential } from '../../../io/http/secure-fetch.ts';
import type { Config, Settings } from '../../config/config.ts';
import { UNLESS_DEFAULT } from '../../config/setting/restriction.ts';
import type { Setting, SettingTable, Values } from '../../config/setting/setting.ts';
import { type Violation, violation } from '../../config/violation.ts';
import { CLIENT_SETTINGS } from '../../openid/settings.ts';

const ROLE_VALUES = {
  administrator: valuesFor('administrator', 'pki-admins'),
  ca_operations: valuesFor('ca_operations', 'platform'),
  ca_ra: valuesFor('ca_ra', 'help-desk'),
  auditor: valuesFor('auditor', 'security'),
} satisfies Record<Role, Setting>;

const OIDC = {
  issuer: {
    type: 'text',
    scope: 'cluster',
    format: 'url',
    required: true,
    example: 'https://login.example.com',
    doc: "The provider's issuer URL.",
    breaks: 'With a new issuer, everyone becomes a new operator, even those you have disabled.',
  },
  client_id: {
    type: 'text',
    scope: 'cluster',
    format: 'text',
    required: true,
    example: 'akamu',
    doc: "Akamu's client ID at the provider.",
    breaks: 'With AD FS, a new client ID makes everyone a new operator.',
  },
  client_secret: {
    type: 'text',
    scope: 'cluster',
    format: 'password',
    required: true,
    example: 'a-secret',
    doc: "Akamu's client secret at the provider.",
  },
  ...CLIENT_SETTINGS,
  console_url: {
    type: 'text',
    scope: 'node',
    format: 'url',
    required: true,
    example: 'https://ca.example.com:8081',
    doc: 'Where browsers reach the admin listener, or a load balancer in front of it.',
    breaks: 'The provider must allow the redirect URI CONSOLE_URL/admin/ui/oidc/callback.',
  },
  proxy: {
    type: 'text',
    scope: 'node',
    format: 'proxy-url',
    optional: true,
    example: 'http://proxy.example.com:3128',
    doc: 'HTTP proxy for requests to the provider. The URL may include a user name and password.',
    breaks: "It must allow CONNECT to the provider's hosts.",
  },
  scopes: {
    type: 'texts',
    scope: 'cluster',
    format: 'text',
    min: 0,
    max: 20,
    default: ['profile', 'email'],
    doc: 'Scopes to request besides "openid". Okta and Authelia also need "groups".',
    breaks: 'Entra ID and Google refuse a login with a scope that they do not know.',
  },
  role_claim: {
    type: 'text',
    scope: 'cluster',
    restricts: UNLESS_DEFAULT,
    format: 'text',
    default: 'groups',
    doc: 'The claim that decides the role, such as "email" or the nested "realm_access.roles".',
    breaks: 'People who can edit this claim at the provider can choose their own role.',
  },
  roles: {
    type: 'section',
    doc: 'Who gets which role. The highest match applies, and anyone without a match is denied.',
    keys: ROLE_VALUES,
  },
} satisfies SettingTable;

const SECTIONS = {
  oidc: {
    type: 'section',
    optional: true,
    reloadable: true,
    doc: 'Single sign-on for the web console, with OpenID Connect.',
    keys: OIDC,
  },
} satisfies SettingTable;

export interface OidcConfig extends Values<typeof OIDC> {}

declare module '../../config/config.ts' {
  interface Config extends Values<typeof SECTIONS> {}
}

export const settings: Settings = {
  groups: [{ order: 80, keys: SECTIONS }],
  errors: [urlErrors, roleErrors],
  warnings: [claimWarnings],
};

function valuesFor(role: Role, example: string) {
  return {
    type: 'texts',
    scope: 'cluster',
    format: 'text',
    min: 0,
    max: 200,
    default: [],
    example: [example],
    doc: `Values of role_claim that give the ${role} role.`,
  } satisfies Setting;
}

function urlErrors({ oidc }: Config): readonly Violation[] {
  if (oidc === undefined) return [];
  const [issuer] = oidc.issuer.split(/\/\.well-known\/|[?#]/, 1);
  return [
    ...checkUrl('issuer', new URL(oidc.issuer), issuer!),
    ...checkUrl('console_url', new URL(oidc.consoleUrl), new URL(oidc.consoleUrl).origin),
  ];
}

function checkUrl(key: string, url: URL, base: string): readonly Violation[] {
  const paths = [['oidc', key]];
  if (!isConfidential(url)) {
    return violation(paths, `${key} is not encrypted`, 'use https://, or a loopback address');
  }
  if (URL.canParse(base) && new URL(base).href === url.href) return [];
  return violation(paths, `${key} has an extra path or query`, `use "${base}"`);
}

function roleErrors({ oidc }: Config): readonly Violation[] {
  if (oidc === undefined || Object.values(oidc.roles).flat().length > 0) return [];
  return violation(
    [['oidc', 'roles'], ['oidc']],
    'no one could log in, because no claim value gives a role',
    'add a line such as administrator = ["pki-admins"] to [oidc.roles]',
  );
}

function claimWarnings({ oidc }: Config): readonly Violation[] {
  if (oidc === undefined || !EDITABLE_CLAIMS.includes(oidc.roleClaim)) return [];
  return violation(
    [['oidc', 'role_claim']],
    `people who can edit their ${oidc.roleClaim} can choose their role`,
    'use "groups", "email" or "sub"',
  );
}
