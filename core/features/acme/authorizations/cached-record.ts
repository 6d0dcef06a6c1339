// Recognizes another challenge's TXT record in the resolver's cache. A domain and its wildcard share
// a record name (RFC 8555 §8.4), as do successive orders, and names with CNAMEs to one target. So
// validating one challenge can cache an answer that hides the next one's record until its TTL ends.
// Invariant: the evidence is a replicated authorization, so it does not matter which node validated it.
// Never here: the retry schedule (attempts.ts), or the pair that need not wait (wildcard-pair.ts).

import type { Selection } from '../../../crdt/columns.ts';
import type { Draft } from '../../../crdt/record.ts';
import { toBase64Url } from '../../../lib/bytes.ts';
import { identifierKey } from '../../../lib/names/identifier.ts';
import type { Transaction } from '../app.ts';
import type { CachedRecord, OfferedType, TxtAnswer } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import { accountKey, authorizationSpec } from '../records/records.ts';
import { reusableOf } from '../state.ts';

/**
 * The TTL counts from the first attempt that saw an answer. A record that outlives it is still in
 * the zone, so waiting again would not help. A failed lookup changes nothing.
 */
export function trackAnswer(
  { now }: Transaction,
  known: CachedRecord | undefined,
  answer: TxtAnswer | undefined,
): CachedRecord | undefined {
  if (answer === undefined) return known;
  const digests = answer.digests.toSorted().slice(0, ACME_LIMITS.orderIdentifiers);
  if (known !== undefined && String(known.digests) === String(digests)) return known;
  return { digests, expiresMonoMs: now.monoMs + answer.ttlMs };
}

/** Whether one of the digests is the response to a challenge of another authorization. */
export function isOfOtherChallenge(
  tx: Transaction,
  authorization: Draft,
  { digests }: CachedRecord,
): boolean {
  if (digests.length === 0) return false;
  return candidateSearches(authorization).some((search) => {
    const others = tx.select(search).filter(({ id }) => id !== authorization.id);
    const specs = others.map(authorizationSpec);
    const accounts = new Set(specs.map(({ account }) => account));
    tx.need([...accounts].map((id) => ({ kind: 'account', id })));
    return specs.some(({ account: id, token }) => {
      const account = tx.get('account', id);
      if (account === undefined) return false;
      const digest = tx.primitives.sha256(`${token}.${accountKey(account).thumbprint}`);
      return digests.includes(toBase64Url(digest));
    });
  });
}

/** Whether any order has validated the other of a domain and its wildcard. Reads no database. */
export function reusesTxtName(tx: Transaction, authorization: Draft, type: OfferedType): boolean {
  if (!usesTxtDigest(type)) return false;
  const { account, identifier, wildcard } = authorizationSpec(authorization);
  const other = { ...identifier, value: wildcard ? identifier.value : `*.${identifier.value}` };
  return reusableOf(tx.node).find(account, identifierKey(other)) !== undefined;
}

export function usesTxtDigest(type: OfferedType): boolean {
  return type === 'dns-01' || type === 'dns-account-01';
}

/** Each search is bounded, so the narrow ones find what the last would miss on a busy CA. */
function candidateSearches(authorization: Draft): readonly Selection[] {
  const { account: owner, identifier, expiresMs } = authorizationSpec(authorization);
  // Authorizations have one lifetime, so the expiry tells when they were created.
  const createdWithin = (ms: number) => {
    return { expiresAfterMs: expiresMs - ms, expiresBeforeMs: expiresMs + ms };
  };
  const sameOrder = { owner, ...createdWithin(1) };
  const sameDomain = [identifier.value, `*.${identifier.value}`].map((name) => ({ owner, name }));
  const anyAccount = createdWithin(ACME_LIMITS.dnsCacheMs);
  return [sameOrder, ...sameDomain, anyAccount].map((conditions) => {
    return { kind: 'authorization', ...conditions, limit: ACME_LIMITS.orderIdentifiers };
  });
}
