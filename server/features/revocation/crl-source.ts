// Builds a CRL: runs the queries of core/features/revocation/crl-entries.ts, encodes each page as it
// arrives, and signs the result.

import type { BuiltCrl, CrlOrder } from '../../../core/features/acme/effects.ts';
import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import { encodeEntries } from '../../../io/pki/x509/crl.ts';
import type { Store } from '../../../io/store/store.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';

export async function buildRevocationList(
  store: Store,
  authority: CertificateAuthority,
  order: CrlOrder,
): Promise<BuiltCrl> {
  const scan = new CrlScan(order);
  const batches = [encodeEntries(authority.revokedCas)];
  // An imported CRL may have listed the same intermediates.
  const listed = new Set(authority.revokedCas.map(({ serial }) => serial));
  while (scan.query) {
    const entries = scan.take(await store.select(scan.query));
    batches.push(encodeEntries(entries.filter(({ serial }) => !listed.has(serial))));
  }
  const { tag, thisUpdateMs, nextUpdateMs } = order;
  const number = (BigInt(order.number) << 32n) | BigInt(tag);
  const der = await authority.crl({ number, thisUpdateMs, nextUpdateMs, revoked: { batches } });
  return { der, unnoted: scan.unnoted };
}
