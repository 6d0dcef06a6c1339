// The dns-account-01 challenge (draft-ietf-acme-dns-account-label-03 §3). Like dns-01, but each
// account has its own owner name, so several clients can each delegate theirs for one domain.
// Invariant: the label is derived from exactly the account URL that the client was given.
// Never here: the record's content (dns-01.ts).

import { createHash } from 'node:crypto';
import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import type { Attempt } from './attempt.ts';
import { requireDigest } from './dns-01.ts';
import { ProbeFailure, refused } from './failure.ts';

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';
const LABEL_BYTES = 10;

/** Resolves if the client has proved control; otherwise rejects with a ProbeFailure. */
export async function probeDnsAccount01(
  { resolver }: { readonly resolver: Resolver },
  attempt: Attempt,
  request: ValidationRequest,
): Promise<void> {
  const { identifier, accountUrl, formerAccountUrls = [] } = request;
  if (identifier.type !== 'dns') {
    throw refused('rejectedIdentifier', 'dns-account-01 cannot validate an IP address');
  }
  const failures: ProbeFailure[] = [];
  for (const url of [accountUrl, ...formerAccountUrls]) {
    const owner = `${accountLabel(url)}._acme-challenge.${identifier.value}`;
    try {
      await requireDigest(resolver, attempt, owner, request);
      return;
    } catch (error) {
      if (!(error instanceof ProbeFailure)) throw error;
      // §3.4: tell the client which account URL the name was derived from.
      const hint = `the record name is derived from the account URL ${url}`;
      failures.push(error.reworded(`${error.message} (${hint})`));
    }
  }
  // The name that has a digest is the one that the client uses.
  throw failures.find(({ txt }) => txt?.digests.length) ?? failures[0];
}

/** §3.2: the first ten bytes of the hash in base32, which needs no padding then. */
export function accountLabel(accountUrl: string): string {
  const bytes = createHash('sha256').update(accountUrl).digest().subarray(0, LABEL_BYTES);
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return `_${bits.replace(/.{5}/g, (five) => BASE32[Number.parseInt(five, 2)]!)}`;
}
