// Profiles (draft-ietf-acme-profiles): what the directory offers and how an order selects one.
// Certificate contents are in server/ca. Invariant: an order gets the profile it requests or is
// rejected. An order that requests none is handled as if there were no profiles.

import { type Identifier, identifierKey } from '../contract/identifier.ts';
import { type CertificateTerms, MAIL_PURPOSE } from '../contract/issuance.ts';
import { type CaPolicy, issuingCa, type Policy } from '../contract/policy.ts';
import type { Profile } from '../contract/profile.ts';
import { compareText } from '../crdt/canonical.ts';
import type { Draft } from '../crdt/record.ts';
import type { JsonObject } from '../lib/json.ts';
import { registerMember } from '../object/records.ts';
import { optionalString } from '../web/member.ts';
import { type Problem, problem } from '../web/problem.ts';

/** The maximum number of profile names in an error message. */
const TOLD = 10;

export interface Choice {
  readonly name: string;
  readonly profile: Profile;
}

/** Name and description of each profile (§3); undefined where there is none. */
export function offeredProfiles({ profiles }: Policy): JsonObject | undefined {
  if (profiles === undefined || profiles.size === 0) return undefined;
  return Object.fromEntries([...profiles].map(([name, { description }]) => [name, description]));
}

/** The requested profile (§4), if any. Throws if it is unknown or the account may not use it. */
export function chosenProfile(
  policy: Policy,
  payload: JsonObject,
  account: Draft,
): Choice | undefined {
  const name = optionalString(payload, 'profile');
  if (name === undefined) return undefined;
  const profile = policy.profiles?.get(name);
  if (profile === undefined) {
    const known = [...(policy.profiles?.keys() ?? [])].sort(compareText);
    const offer = known.length === 0 ? 'none' : known.slice(0, TOLD).join(', ');
    const more = known.length > TOLD ? ', …' : '';
    const detail = `unknown profile "${name.slice(0, 100)}"; this server offers ${offer}${more}`;
    throw problem('invalidProfile', detail);
  }
  if (mayChoose(profile, account)) return { name, profile };
  throw problem('invalidProfile', notAdmitted(name));
}

/** Throws if the profile does not allow one of the names (§4). */
export function requireFitting(choice: Choice, identifiers: readonly Identifier[]): void {
  const error = misfit(choice, identifiers);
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
  if (!mayChoose(profile, account)) return notAdmitted(name);
  return misfit({ name, profile }, identifiers)?.message;
}

function notAdmitted(name: string): string {
  return `this account is not allowed to use the profile "${name}"`;
}

function misfit(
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
  const patterns = allowedIdentifiers.map(patternOf);
  const odd = identifiers.filter((identifier) => {
    return !patterns.some((pattern) => pattern.test(identifierKey(identifier)));
  });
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
export function caOfChoice(policy: Policy, choice: Choice | undefined): CaPolicy {
  const issuing = issuingCa(policy);
  if (choice === undefined) return issuing;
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

/** The default terms of an S/MIME certificate (RFC 8550 §4.4). */
export function mailTerms({ id, validityMs }: CaPolicy): CertificateTerms {
  return {
    ca: id,
    validityMs,
    keyUsages: ['digitalSignature', 'contentCommitment', 'keyEncipherment', 'keyAgreement'],
    purposes: [MAIL_PURPOSE],
    subject: {},
    hasCommonName: true,
    isRevocable: true,
  };
}

function mayChoose({ allowedBindings, allowedAccounts }: Profile, account: Draft): boolean {
  if (allowedBindings.length === 0 && allowedAccounts.length === 0) return true;
  const kid = registerMember(account, 'eab', 'kid');
  const isBound = typeof kid === 'string' && allowedBindings.includes(kid);
  return isBound || allowedAccounts.includes(account.id);
}

/** The type precedes the first colon. The rest must match the whole value. */
function patternOf(text: string): RegExp {
  const colon = text.indexOf(':');
  return new RegExp(`^${text.slice(0, colon)}:(?:${text.slice(colon + 1)})$`, 'u');
}
