// The keys whose certificates and revocations can be imported.

import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import type { Authorities } from '../../ca/issuers.ts';

export interface ImportIssuer {
  readonly id: string;
  /** Includes its former IDs, which stored records may have. */
  readonly ids: readonly string[];
  /** The hash of its public key. */
  readonly key: string;
  readonly isTrusted: boolean;
  /** Every certificate for the key. */
  readonly certificates: readonly Certificate[];
}

/** Every key that these CAs have had. */
export function knownIssuers(authorities: Authorities): readonly ImportIssuer[] {
  return [...authorities.values()].flatMap(({ id, formerIds, issuer, history }) => {
    const only = {
      id,
      formerIds,
      key: issuer.key.publicKey.spkiHash,
      status: 'trusted',
      certificates: [issuer.certificate],
    };
    return (history?.issuers ?? [only]).map(({ id, formerIds, key, status, certificates }) => {
      return { id, ids: [id, ...formerIds], key, isTrusted: status === 'trusted', certificates };
    });
  });
}

/** The configured CA for each ID under which certificates and revocations may be stored. */
export function casByIssuer(authorities: Authorities): ReadonlyMap<string, string> {
  const issuers = knownIssuers(authorities);
  const aliases = issuers.flatMap(({ id, ids }) => ids.map((each) => [each, id] as const));
  // CAs with one key are aliases of each other, so their own IDs must come last.
  const pairs = [...aliases, ...issuers.map(({ id }) => [id, id] as const)];
  return new Map(pairs.map(([each, id]) => [each, id.split('.', 1)[0]!]));
}
