// The settings that holders depend on, and whom the manual says that a config file refuses.
// Never here: the product's own prediction, which the judge compares with this one.

import type { Holder } from './holders/holder.ts';
import type { Node, Settings } from './node.ts';
import { expect } from './violation.ts';

export const DOMAIN = 'drill.test';
export const OFFICE: string = `office.${DOMAIN}`;
export const ROUTER = 'router';
export const TLS_SERVER = 'tlsserver';
export const JWKS_FILE = 'jwks.json';
/** Every `[tokens]` section requires these. */
export const CLAIMS = { team: 'ours' };

const WORKLOADS = {
  description: 'Workloads',
  eku: ['client_auth'],
  allowed_accounts: ['manual'],
  allowed_identifiers: ['dns:.+\\.drill\\.test'],
};
const PEOPLE = {
  ...WORKLOADS,
  description: 'People',
  allowed_identifiers: ['email:.+@(office\\.)?drill\\.test'],
  // By default a node generates RSA keys, which is slow.
  allowed_key_types: ['ec:P-256'],
};
export const PROFILES: Readonly<Record<string, object>> = {
  [ROUTER]: { description: 'Routers', eku: ['server_auth', 'client_auth'] },
  [TLS_SERVER]: { description: 'Servers', eku: ['server_auth'] },
  jobs: WORKLOADS,
  pods: WORKLOADS,
  staff: PEOPLE,
  clerks: PEOPLE,
};

/** Nodes discover the issuer's keys for jobs, and read them from a file for pods. People log in at `provider`. */
export function tokenSections(issuer: string, provider: string): Settings['tokens'] {
  const section = { issuer, audience: 'akamu', claims: CLAIMS };
  const login = { ...section, issuer: provider, client_secret: 'drill-secret' };
  return {
    jobs: { ...section, names: [`dns:{sub}.${DOMAIN}`] },
    pods: { ...section, names: [`dns:{sub}.${OFFICE}`], jwks_file: JWKS_FILE },
    staff: { ...login, names: [`email:{email:user}@${DOMAIN}`] },
    clerks: { ...login, names: [`email:{email:user}@${OFFICE}`] },
  };
}

/** The sections of `[tokens]` that admit no one. */
export function closedSections({ policy }: Settings): readonly string[] {
  return policy.denied_names?.includes(OFFICE) ? ['clerks', 'pods'] : [];
}

/** `config check` must fail for exactly those sections. */
export async function checkConfig(node: Node): Promise<void> {
  const closed = closedSections(node.settings);
  const { code, text } = await node.attempt('config check');
  const errors = [...text.matchAll(/: error: (?:\[tokens\.(\w+)\])?/g)].map(([, name]) => name);
  const isRight =
    closed.length === 0 ? code === 0 : code !== 0 && `${errors.sort()}` === `${closed}`;
  expect(isRight, 'config check fails only for closed sections', text);
}

export function isForbidden(settings: Settings, holder: Holder): boolean {
  const { policy, profiles, ca } = settings;
  const { domain, profile, usesSecondCa } = holder.traits;
  // An EAB key's grants are limited by what operators may issue.
  const needsOperator = holder.kind === 'EST device' || holder.kind === 'manual certificate';
  const rules = needsOperator ? [policy, policy.accounts?.['manual']] : [policy];
  return (
    rules.some((rule) => rule?.denied_names?.includes(domain)) ||
    (profile !== undefined && !Object.hasOwn(profiles.providers.local.profiles, profile)) ||
    (usesSecondCa === true && ca[1]?.['require_profile'] !== false) ||
    hasWrongProfile(settings, holder)
  );
}

/** See "Who could no longer renew" in docs/reference/policy.md. */
export function isPredicted(settings: Settings, holder: Holder): boolean {
  if (!holder.hasValidCertificate) return false;
  if (holder.kind !== 'ACME client') return holder.kind === 'EST device';
  return holder.traits.profile === undefined || !hasWrongProfile(settings, holder);
}

function hasWrongProfile({ policy }: Settings, { id, kind, traits }: Holder): boolean {
  const imposed = policy.bindings?.[id]?.profile ?? policy.profile;
  if (!imposed || traits.hasOwnProfile || imposed === traits.profile) return false;
  return traits.profile !== undefined || kind === 'EST device' || traits.usesSecondCa === true;
}
