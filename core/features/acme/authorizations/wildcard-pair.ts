// A domain and its wildcard share one proof. Their TXT challenges read the same record name (RFC 8555
// §8.4), so after one is validated, a resolver may serve its record from the cache instead of the
// other's. That record is the same evidence: this account has just written to that name.
// Invariant: only two authorizations that one new-order request created are a pair. The validator still
// looks up the record and checks CAA for each.

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import type { Transaction } from '../app.ts';
import type { ValidationRequest } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import { newObjectId } from '../records/creator.ts';
import { authorizationSpec, authorizationStatus } from '../records/records.ts';
import { usesTxtDigest } from './cached-record.ts';

/** The IDs of a new authorization and of the other one of its pair. */
export interface PairedIds {
  readonly id: string;
  readonly partner: string;
}

/** Finds the pairs among the names that get new authorizations. */
export function pairUp(
  tx: Transaction,
  names: readonly Identifier[],
): ReadonlyMap<Identifier, PairedIds> {
  const domains = names.filter(({ type }) => type === 'dns');
  const byName = new Map(domains.map((domain) => [domain.value, domain]));
  const pairs = new Map<Identifier, PairedIds>();
  for (const domain of domains) {
    const wildcard = byName.get(`*.${domain.value}`);
    if (wildcard === undefined) continue;
    const id = newObjectId(tx);
    const partner = newObjectId(tx);
    pairs.set(domain, { id, partner });
    pairs.set(wildcard, { id: partner, partner: id });
  }
  return pairs;
}

/** The request with the partner's proof if that counts now, and otherwise without it. */
export function withPartnerProof(
  tx: Transaction,
  authorization: Draft,
  { partnerKeyAuthorization: _, ...request }: ValidationRequest,
): ValidationRequest {
  const partner = provenPartner(tx, authorization, request);
  if (partner === undefined) return request;
  const thumbprint = request.keyAuthorization.slice(request.token.length + 1);
  const { token } = authorizationSpec(partner);
  return { ...request, partnerKeyAuthorization: `${token}.${thumbprint}` };
}

/** Whether an attempt could accept the partner's proof, which has stopped counting since. */
export function hasStaleProof(
  tx: Transaction,
  authorization: Draft,
  attempt: ValidationRequest,
): boolean {
  if (attempt.partnerKeyAuthorization === undefined) return false;
  return provenPartner(tx, authorization, attempt) === undefined;
}

/** The partner, if it is valid, and this type of challenge validated it within a cache's lifetime. */
function provenPartner(
  tx: Transaction,
  authorization: Draft,
  { type }: ValidationRequest,
): Draft | undefined {
  const { wallMs } = tx.now;
  const { partner: id } = authorizationSpec(authorization);
  if (id === undefined || !usesTxtDigest(type)) return undefined;
  const partner = tx.get('authorization', id);
  if (partner === undefined || authorizationStatus(partner, wallMs) !== 'valid') return undefined;
  const ageMs = wallMs - Number(registerMember(partner, 'validated', 'atMs'));
  const isSameType = registerMember(partner, 'validated', 'type') === type;
  return isSameType && Math.abs(ageMs) <= ACME_LIMITS.dnsCacheMs ? partner : undefined;
}
