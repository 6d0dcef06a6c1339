// Which names CAA has to be asked about before a certificate is signed (RFC 8659 §4). A validation
// has asked already, and that counts for a while and for the CA it was asked for: between it and an
// order that uses the authorization again, weeks can pass and another CA can have become the default.
// Invariant: no name is certified by a CA that its records did not allow within LIMITS.caaFreshMs.

import type { Transaction } from '../contract/akamu.ts';
import { identifierKey, isWildcard } from '../contract/identifier.ts';
import { LIMITS } from '../contract/limits.ts';
import { caById, type Policy } from '../contract/policy.ts';
import { ATTEMPTED_TYPES, type AttemptedType, type CaaQuestion } from '../contract/validation.ts';
import type { Draft } from '../crdt/record.ts';
import type { Json } from '../lib/json.ts';
import { authorizationsOf, caOf, nameKey, orderSpec, registerMember } from '../object/records.ts';
import { accountUrl } from './account-url.ts';

/** What has to be asked before this order's certificate is signed; nothing when all is fresh. */
export function caaQuestions(tx: Transaction, policy: Policy, order: Draft): CaaQuestion[] {
  const made = orderSpec(order);
  const { account, identifiers, authorizations } = made;
  const ca = caOf(made);
  const caaIdentities = caById(policy, ca)?.caaIdentities ?? [];
  if (caaIdentities.length === 0) return [];
  const proofs = authorizationsOf(tx, authorizations);
  const methods = registerMember(order, 'csr', 'methods');
  const kept: readonly Json[] = Array.isArray(methods) ? methods : [];
  return identifiers.flatMap((identifier, index) => {
    const proof = proofs[index];
    // Records of a domain say nothing of those that a name below it has.
    const isOwn = proof !== undefined && nameKey(proof) === identifierKey(identifier);
    const isAsked = identifier.type === 'dns' || identifier.type === 'email';
    if (!isAsked || (isOwn && isFresh(proof, ca, tx.now.wallMs))) return [];
    const wildcard = isWildcard(identifier);
    const value = wildcard ? identifier.value.slice(2) : identifier.value;
    const type = methodOf(proof) ?? knownMethod(kept[index]);
    return {
      identifier: { type: identifier.type, value },
      wildcard,
      ...(type !== undefined && { type }),
      accountUrl: accountUrl(policy, account),
      caaIdentities,
    };
  });
}

/**
 * How control of the names of an order was shown, by their place: for an order that renews itself, which
 * outlasts its authorizations.
 */
export function methodsOf(tx: Transaction, order: Draft): readonly (AttemptedType | null)[] {
  const proofs = authorizationsOf(tx, orderSpec(order).authorizations);
  return proofs.map((proof) => methodOf(proof) ?? null);
}

function methodOf(proof: Draft | undefined): AttemptedType | undefined {
  return knownMethod(proof && registerMember(proof, 'validated', 'type'));
}

function knownMethod(type: Json | undefined): AttemptedType | undefined {
  return ATTEMPTED_TYPES.find((known) => known === type);
}

/** Whether the records were seen lately, and for this CA. Older nodes do not say for which. */
function isFresh(authorization: Draft | undefined, ca: string, nowMs: number): boolean {
  if (authorization === undefined) return false;
  const atMs = Number(registerMember(authorization, 'validated', 'atMs') ?? 0);
  const isSameCa = registerMember(authorization, 'validated', 'ca') === ca;
  return isSameCa && nowMs < atMs + LIMITS.caaFreshMs;
}
