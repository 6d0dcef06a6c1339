// Profiles (draft-ietf-acme-profiles): what the directory offers and how an order selects one.
// Certificate contents are in server/ca. Invariant: an order gets the profile that it requests or is
// rejected, and a profile's restrictions apply in every directory.

import { compareText } from '../../../crdt/canonical.ts';
import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { type Explanation, explanationText } from '../../../lib/explanation.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { ACME_TYPES } from '../../../lib/names/name-types.ts';
import { type CertificateTerms, MAIL_PURPOSE, SERVER_PURPOSE } from '../../ca/issuance.ts';
import { hasPatternFor, matchesPattern } from '../../ca/name-patterns.ts';
import { type CaPolicy, caById, issuingCa } from '../../ca/policy.ts';
import type { Profile, Scope } from '../../ca/profile.ts';
import { LOG_CA } from '../../issuance-log/contract.ts';
import type { Policy } from '../policy.ts';
import { workloadOf } from '../records/enrolled.ts';
import { eabRecordOf, type RecordSource } from '../records/records.ts';
import type { Call } from '../request.ts';
import { malformed, type Problem, problem } from '../web/problem.ts';
import { allowedAccountsOf, imposedProfile } from './rules.ts';

/** The maximum number of profile names in an error message. */
const MAX_LISTED = 10;

export interface Choice {
  readonly name: string;
  readonly profile: Profile;
}

export interface Issuer {
  readonly ca: CaPolicy;
  readonly choice: Choice | undefined;
}

/** The profiles of a directory, in the order of the config file. */
export function profilesIn(policy: Policy, { ca, profile: only }: Scope): readonly Choice[] {
  return [...(policy.profiles ?? [])]
    .filter(([name]) => only === undefined || name === only)
    .filter(
      ([, { terms }]) =>
        ca === undefined || configuredId(policy, terms.ca) === currentId(policy, ca),
    )
    .map(([name, profile]) => ({ name, profile }));
}

/** The CA that issues a directory's default certificate; undefined if it offers only profiles. */
export function defaultIssuerIn(policy: Policy, { ca: id, profile }: Scope): CaPolicy | undefined {
  if (profile !== undefined) return undefined;
  // Among a CA's keys, the issuing one comes first.
  const ca = policy.cas.find(
    (one) => id === undefined || currentId(policy, id) === configuredId(policy, one.id),
  );
  return ca === issuingCa(policy) || ca?.issuesWithoutProfile ? ca : undefined;
}

/** Why an order's CA no longer signs it; undefined if it does. */
export function issuerDenial(
  policy: Policy,
  { id }: CaPolicy,
  profile: string | undefined,
): string | undefined {
  const scope = { ca: configuredId(policy, id) };
  if (isConfiguredCa(policy, scope) && !takesOrders(policy, scope))
    return explanationText(notIssuing(scope));
  if (profile !== undefined || defaultIssuerIn(policy, scope) !== undefined) return undefined;
  return `the CA "${scope.ca}" now issues only through profiles; create a new order`;
}

function notIssuing({ ca }: Scope): Explanation {
  return {
    problem: `the CA "${ca}" is retired, or none of its profiles is available`,
    fix: 'use another CA',
  };
}

/**
 * The CAA identities that a validation accepts. An authorization can be used with any CA that takes
 * orders, so if their identities differ, CAA is checked again for the right one before signing.
 */
export function validationIdentities(policy: Policy): readonly string[] {
  const { caaIdentities } = issuingCa(policy);
  if (caaIdentities.length === 0) return caaIdentities;
  const others = policy.cas
    .filter(({ id }) => takesOrders(policy, { ca: configuredId(policy, id) }))
    .flatMap((ca) => ca.caaIdentities.filter((name) => !caaIdentities.includes(name)));
  return [...caaIdentities, ...new Set(others)];
}

/** A retired CA keeps its directory, which clients need in order to revoke. */
export function hasDirectory(policy: Policy, scope: Scope): boolean {
  return isConfiguredCa(policy, scope) || takesOrders(policy, scope);
}

/** Whether a scope names a `[[ca]]`, rather than one of its later keys or the issuance log's CA. */
function isConfiguredCa(policy: Policy, { ca: id }: Scope): boolean {
  const ca = id === undefined || id === LOG_CA ? undefined : caById(policy, id);
  return ca !== undefined && ca.successorOf === undefined;
}

export function takesOrders(policy: Policy, scope: Scope): boolean {
  return defaultIssuerIn(policy, scope) !== undefined || profilesIn(policy, scope).length > 0;
}

/**
 * The CA and profile of a new order: the imposed one, the requested one (§4) or the directory's.
 * Throws if they contradict each other, if the profile is unknown or the account may not use it, or
 * if the CA is retired.
 */
export function chosenIssuer(
  call: Pick<Call, 'policy' | 'scope'> & { readonly tx: RecordSource },
  account: Draft,
  requested: string | undefined,
): Issuer {
  const { tx, policy, scope = {} } = call;
  if (!takesOrders(policy, scope)) throw malformed(notIssuing(scope), { status: 403 });
  const imposed = imposedProfile(policy, account, eabRecordOf(tx, account), requested);
  const name = imposed ?? requested;
  const ca = name === undefined ? defaultIssuerIn(policy, scope) : undefined;
  if (ca !== undefined) return { ca, choice: undefined };
  const offered = profilesIn(policy, scope);
  const choice =
    name === undefined
      ? (offered.find((each) => mayChoose(each, account)) ?? offered[0]!)
      : offered.find((each) => each.name === name);
  if (imposed !== undefined && (choice === undefined || (requested ?? imposed) !== imposed)) {
    const missing = choice === undefined ? ', which this directory does not offer' : '';
    throw problem('invalidProfile', `this account must use the profile "${imposed}"${missing}`);
  }
  if (choice === undefined) {
    const where = call.scope === undefined ? 'server' : 'directory';
    const detail = `unknown profile "${name!.slice(0, 100)}"; this ${where} offers ${namesOf(offered)}`;
    throw problem('invalidProfile', detail);
  }
  if (mayChoose(choice, account)) return { ca: caOfChoice(policy, choice), choice };
  throw problem('invalidProfile', notAdmitted(choice.name));
}

/** Why a new EAB key cannot impose this profile; undefined if it can. */
export function eabProfileError(
  policy: Policy,
  name: string,
  kid: string,
): { readonly error: string; readonly fix: string } | undefined {
  const profile = policy.profiles?.get(name);
  if (profile === undefined) {
    const fix = `define it in the config file; this server offers ${namesOf(profilesIn(policy, {}))}`;
    return { error: `unknown profile "${name.slice(0, 100)}"`, fix };
  }
  const configured = policy.rules?.bindings.get(kid)?.profile ?? name;
  if (configured !== name) {
    const error = `the config file imposes the profile "${configured}" on this key ID`;
    return { error, fix: 'omit the profile, or choose another key ID' };
  }
  if (!isRestricted(profile) || profile.allowedBindings.includes(kid)) return undefined;
  const fix = "choose a key ID, add it to the profile's allowed_bindings, and reload";
  return { error: `the profile "${name}" does not allow this key ID`, fix };
}

function namesOf(choices: readonly Choice[]): string {
  const names = choices.map(({ name }) => name).sort(compareText);
  const more = names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : '';
  return names.length === 0 ? 'none' : names.slice(0, MAX_LISTED).join(', ') + more;
}

/** A CA keeps its directory after a re-key. */
export function configuredId(policy: Policy, id: string): string {
  return caById(policy, id)?.successorOf ?? currentId(policy, id);
}

/** A CA keeps its directory after its `id` was edited. */
function currentId(policy: Policy, id: string): string {
  return caById(policy, id)?.id ?? id;
}

/** Throws if the profile does not allow one of the names (§4). */
export function requireAllowedNames(choice: Choice, identifiers: readonly Identifier[]): void {
  const error = profileMismatch(choice, identifiers);
  if (error !== undefined) throw error;
}

/** Why an existing order can no longer have its profile (§4); undefined if it still can. */
export function profileDenial(
  { profiles }: Policy,
  name: string,
  account: Draft,
  identifiers: readonly Identifier[],
): string | undefined {
  const profile = profiles?.get(name);
  if (profile === undefined)
    return `the profile "${name}" is no longer offered; create a new order`;
  if (!mayChoose({ name, profile }, account)) return notAdmitted(name);
  return profileMismatch({ name, profile }, identifiers)?.message;
}

function notAdmitted(name: string): string {
  return `this account is not allowed to use the profile "${name}"`;
}

function profileMismatch(
  { name, profile }: Choice,
  identifiers: readonly Identifier[],
): Problem | undefined {
  const { allowedIdentifiers, terms } = profile;
  const isForMail = identifiers.some(({ type }) => type === 'email');
  if (isForMail && !terms.purposes.includes(MAIL_PURPOSE)) {
    const detail = `the profile "${name}" cannot be used for S/MIME certificates`;
    return problem('invalidProfile', detail);
  }
  if (allowedIdentifiers.length === 0) return undefined;
  const odd = identifiers.filter((identifier) => !matchesPattern(allowedIdentifiers, identifier));
  if (odd.length === 0) return undefined;
  const detail = `the profile "${name}" does not allow ${odd.map(({ value }) => value).join(', ')}`;
  const subproblems = odd.map((identifier) => ({
    type: 'rejectedIdentifier' as const,
    detail: `the profile "${name}" does not allow this name`,
    identifier,
  }));
  return problem('invalidProfile', detail, { subproblems });
}

/** The issuing CA, with the profile's validity and purposes applied. */
export function caOfChoice(policy: Policy, choice: Choice): CaPolicy {
  const { ca: id, validityMs } = choice.profile.terms;
  const ca = policy.cas.find((one) => one.id === id);
  if (ca === undefined) {
    throw problem('serverInternal', `this profile's CA "${id}" is not loaded`, { status: 503 });
  }
  return { ...caForProfile(ca), validityMs };
}

/** A profile is offered only if the chain allows its purposes, so the default purposes do not matter. */
export function caForProfile(ca: CaPolicy): CaPolicy {
  return { ...ca, isForServers: true, isForMail: true };
}

/** The terms that give the same certificate as an order without any. */
export function defaultTerms({ id, validityMs, defaultPurposes }: CaPolicy): CertificateTerms {
  return {
    ca: id,
    validityMs,
    keyUsages: ['digitalSignature', 'keyEncipherment'],
    purposes: defaultPurposes,
    subject: {},
    hasCommonName: true,
    isRevocable: true,
  };
}

/** Anyone can register and validate a host, which must not admit them to a VPN or an mTLS server. */
export function serverTerms(ca: CaPolicy): CertificateTerms {
  return { ...defaultTerms(ca), purposes: [SERVER_PURPOSE] };
}

/** The default terms of an S/MIME certificate (RFC 8550 §4.4). */
export function mailTerms(ca: CaPolicy): CertificateTerms {
  return {
    ...defaultTerms(ca),
    keyUsages: ['digitalSignature', 'contentCommitment', 'keyEncipherment', 'keyAgreement'],
    purposes: [MAIL_PURPOSE],
  };
}

export function isRestricted(profile: Profile): boolean {
  return profile.allowedBindings.length + allowedAccountsOf(profile).length > 0;
}

/** Whether a profile allows any name that an ACME client can order. */
export function hasAcmeNames({ allowedIdentifiers: patterns, terms }: Profile): boolean {
  const isForMail = terms.purposes.includes(MAIL_PURPOSE);
  const types = ACME_TYPES.filter((type) => type !== 'email' || isForMail);
  return patterns.length === 0 || types.some((type) => hasPatternFor(patterns, type));
}

function mayChoose({ name, profile }: Choice, account: Draft): boolean {
  if (!isRestricted(profile) || workloadOf(account)?.profile === name) return true;
  const kid = registerMember(account, 'eab', 'kid');
  const isBound = typeof kid === 'string' && profile.allowedBindings.includes(kid);
  return isBound || allowedAccountsOf(profile).includes(account.id);
}
