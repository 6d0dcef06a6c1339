// The dns-account-01 challenge (draft-ietf-acme-dns-account-label-03 §3): as dns-01, but each account
// has an owner name of its own, so several clients can each delegate theirs for one domain.
// Invariant: the label is made of the account URL as the client was told it, byte for byte.
// Never here: what the record says (dns-01.ts).

import { createHash } from 'node:crypto';
import type { ValidationRequest } from '../../core/contract/validation.ts';
import type { Attempt } from './attempt.ts';
import { requireDigest } from './dns-01.ts';
import { ProbeFailure, refused } from './failure.ts';
import type { Resolver } from './resolver.ts';

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';
const LABEL_BYTES = 10;

/** Resolves when the client has shown control; rejects with a ProbeFailure otherwise. */
export async function probeDnsAccount01(
  { resolver }: { readonly resolver: Resolver },
  attempt: Attempt,
  { identifier, keyAuthorization, accountUrl, formerAccountUrls = [] }: ValidationRequest,
): Promise<void> {
  if (identifier.type !== 'dns') {
    throw refused('rejectedIdentifier', 'dns-account-01 cannot validate an IP address');
  }
  let failure: unknown;
  for (const url of [accountUrl, ...formerAccountUrls]) {
    const owner = `${accountLabel(url)}._acme-challenge.${identifier.value}`;
    try {
      await requireDigest(resolver, attempt, owner, keyAuthorization);
      return;
    } catch (error) {
      // §3.4: the client sees of which URL the name was made.
      failure ??= error instanceof ProbeFailure ? forAccount(error, url) : error;
    }
  }
  throw failure;
}

function forAccount({ problem, message, final }: ProbeFailure, url: string): ProbeFailure {
  return new ProbeFailure(
    problem,
    `${message} (the record name is derived from the account URL ${url})`,
    final,
  );
}

/** §3.2: the first ten bytes of the hash in base32, which needs no padding then. */
export function accountLabel(accountUrl: string): string {
  const bytes = createHash('sha256').update(accountUrl).digest().subarray(0, LABEL_BYTES);
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return `_${bits.replace(/.{5}/g, (five) => BASE32[Number.parseInt(five, 2)]!)}`;
}
