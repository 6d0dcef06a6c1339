// The dns-01 challenge (RFC 8555 §8.4). Invariant: validation succeeds if any one TXT record equals
// the digest of a key authorization in the request. A name and its wildcard share an owner name, so it
// is normal to find several values there.

import { createHash } from 'node:crypto';
import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import { formatDuration } from '../../../../core/lib/time.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import type { Attempt } from './attempt.ts';
import { CACHE_HINT, failed, quoted, refused, txtLookupFailed } from './failure.ts';
import { invisibleDifference } from './invisible-characters.ts';

const LISTED_VALUES = 3;
/** SHA-256 in base64url. */
const DIGEST = /^[\w-]{43}$/;

/** Resolves if the client has proved control; otherwise rejects with a ProbeFailure. */
export async function probeDns01(
  { resolver }: { readonly resolver: Resolver },
  attempt: Attempt,
  request: ValidationRequest,
): Promise<void> {
  const { identifier } = request;
  if (identifier.type !== 'dns') {
    // RFC 8738 §7.
    throw refused('rejectedIdentifier', 'dns-01 cannot validate an IP address');
  }
  await requireDigest(resolver, attempt, `_acme-challenge.${identifier.value}`, request);
}

/** Rejects with a ProbeFailure unless one of the TXT records there has the digest. */
export async function requireDigest(
  resolver: Resolver,
  attempt: Attempt,
  owner: string,
  { keyAuthorization, partnerKeyAuthorization }: ValidationRequest,
): Promise<void> {
  attempt.begin('dns', `looking up TXT for ${owner}`);
  const values = await resolver.texts(owner).catch(txtLookupFailed);
  const expected = digestOf(keyAuthorization);
  if (values.includes(expected)) return;
  if (partnerKeyAuthorization && values.includes(digestOf(partnerKeyAuthorization))) return;
  const digests = values.filter((value) => DIGEST.test(value));
  const txt = await resolver.textTtlSecs(owner).then(
    (secs) => ({ digests, ttlMs: secs * 1000 }),
    // The wrong value says more than a failure of this second lookup.
    () => undefined,
  );
  const ttl = txt ? ` (TTL ${formatDuration(txt.ttlMs)})` : '';
  const detail = `TXT ${owner}: ${describeMismatch(values, expected)}; ${CACHE_HINT}${ttl}`;
  throw failed('incorrectResponse', detail, txt);
}

function digestOf(keyAuthorization: string): string {
  return createHash('sha256').update(keyAuthorization).digest('base64url');
}

function describeMismatch(values: readonly string[], expected: string): string {
  for (const value of values) {
    const invisible = invisibleDifference(Buffer.from(value, 'latin1'), expected);
    if (invisible !== undefined) return `the expected value ${invisible}`;
  }
  const listed = values.slice(0, LISTED_VALUES).map((value) => quoted(value));
  const more = values.length > LISTED_VALUES ? ` and ${values.length - LISTED_VALUES} more` : '';
  return `expected "${expected}", got ${listed.join(', ')}${more}`;
}
