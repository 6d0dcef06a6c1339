// Selects the names that need a CAA check before signing (RFC 8659 §4). Validation has already
// checked CAA, but that result is good only for a limited time and for one CA: an authorization can
// be reused weeks later, and the default CA may have changed by then.
// Invariant: a CA certifies a name only if CAA allowed it within the last ACME_LIMITS.caaFreshMs.

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';
import { type Identifier, identifierKey, isWildcard } from '../../../lib/names/identifier.ts';
import { hostOf, NAME_TYPES } from '../../../lib/names/name-types.ts';
import type { IssueRequest } from '../../ca/issuance.ts';
import { caById } from '../../ca/policy.ts';
import { accountUrl } from '../accounts/account-url.ts';
import type { Transaction } from '../app.ts';
import { ATTEMPTED_TYPES, type AttemptedType, type CaaQuestion } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { caOf, loadAuthorizations, nameKey, orderSpec } from '../records/records.ts';

/** The CAA checks needed before this order is signed; none if all results are fresh. */
export function caaQuestions(tx: Transaction, policy: Policy, order: Draft): CaaQuestion[] {
  const spec = orderSpec(order);
  const { account, identifiers, authorizations } = spec;
  const ca = caOf(spec);
  const caaIdentities = caById(policy, ca)?.caaIdentities ?? [];
  if (caaIdentities.length === 0) return [];
  const proofs = loadAuthorizations(tx, authorizations);
  const methods = registerMember(order, 'csr', 'methods');
  const kept: readonly Json[] = Array.isArray(methods) ? methods : [];
  return identifiers.flatMap((identifier, index) => {
    const proof = proofs[index];
    // A CAA check of a parent domain does not cover its subdomains.
    const isOwn = proof !== undefined && nameKey(proof) === identifierKey(identifier);
    if (isOwn && isFresh(proof, ca, tx.now.wallMs)) return [];
    const type = methodOf(proof) ?? knownMethod(kept[index]);
    return questionFor(identifier, accountUrl(policy, account), caaIdentities, type);
  });
}

/** The CAA checks for a request that has no authorizations. */
export function unprovenCaaQuestions(
  policy: Policy,
  { ca, identifiers }: IssueRequest,
  account: string,
): CaaQuestion[] {
  const caaIdentities = caById(policy, ca)?.caaIdentities ?? [];
  if (caaIdentities.length === 0) return [];
  const url = accountUrl(policy, account);
  return identifiers.flatMap((identifier) => questionFor(identifier, url, caaIdentities));
}

/** Empty for a type of name that CAA does not cover. */
function questionFor(
  name: Identifier,
  accountUrl: string,
  caaIdentities: readonly string[],
  type?: AttemptedType,
): CaaQuestion[] {
  const { caa } = NAME_TYPES[name.type];
  const host = hostOf(name);
  if (caa === undefined || host?.type !== 'dns') return [];
  const wildcard = isWildcard(host);
  const domain = { ...host, value: wildcard ? host.value.slice(2) : host.value };
  const identifier = caa === 'issuemail' ? { type: name.type, value: name.value } : domain;
  return [{ identifier, wildcard, ...(type && { type }), accountUrl, caaIdentities }];
}

/**
 * The challenge type that validated each name of an order, by index. STAR orders store this because
 * they outlive their authorizations.
 */
export function validationMethods(
  tx: Transaction,
  order: Draft,
): readonly (AttemptedType | null)[] {
  const proofs = loadAuthorizations(tx, orderSpec(order).authorizations);
  return proofs.map((proof) => methodOf(proof) ?? null);
}

function methodOf(proof: Draft | undefined): AttemptedType | undefined {
  return knownMethod(proof && registerMember(proof, 'validated', 'type'));
}

function knownMethod(type: Json | undefined): AttemptedType | undefined {
  return ATTEMPTED_TYPES.find((known) => known === type);
}

/** Whether CAA was checked recently, and for this CA. Older versions do not record the CA. */
function isFresh(authorization: Draft, ca: string, nowMs: number): boolean {
  const atMs = Number(registerMember(authorization, 'validated', 'atMs') ?? 0);
  const isSameCa = registerMember(authorization, 'validated', 'ca') === ca;
  // A check that is dated far ahead is of unknown age.
  return isSameCa && Math.abs(nowMs - atMs) < ACME_LIMITS.caaFreshMs;
}
