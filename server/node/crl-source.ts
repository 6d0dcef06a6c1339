// What a revocation list is made of: every revoked certificate of a CA that has not expired long
// ago, read and encoded page by page, so that other requests are served in between.
// Invariant: it sees every revocation that was durable when it was asked.

import { isCompromised, revocationReason } from '../../core/acme/compromise.ts';
import { certificateSpec, registerMember } from '../../core/object/records.ts';
import { REVOCATION_REASONS } from '../../core/object/revocation-reason.ts';
import type { BuiltList, CrlOrder } from '../../io/driver/driver.ts';
import type { Store } from '../../io/store/store.ts';
import type { CertificateAuthority } from '../ca/ca.ts';
import { encodeEntries, type RevokedEntry } from '../x509/crl.ts';

const KNOWN_REASONS: ReadonlySet<number> = new Set(Object.values(REVOCATION_REASONS));
/** Larger pages delay other requests. Smaller ones delay the CRL: each queues behind commits. */
const PAGE = 1000;
/** A client whose clock is behind still takes a certificate for valid that has expired. */
const AFTER_EXPIRY_MS = 2 * 86_400_000;

/** Signs the list that was ordered. */
export async function buildList(
  store: Store,
  authority: CertificateAuthority,
  order: CrlOrder,
): Promise<BuiltList> {
  const batches: Uint8Array[] = [];
  const unnoted: string[] = [];
  // RFC 5280 §3.3: an entry stays until a list was shown that was made after the certificate expired.
  const expiresAfterMs = Math.min(order.shownMs, order.thisUpdateMs - AFTER_EXPIRY_MS);
  for (let afterId = ''; ; ) {
    const page = await store.select({
      kind: 'certificate',
      state: 'revoked',
      expiresAfterMs,
      ...(afterId !== '' && { afterId }),
      limit: PAGE,
    });
    const entries: RevokedEntry[] = [];
    for (const certificate of page) {
      if (certificateSpec(certificate).ca !== order.ca) continue;
      // A peer that lies may say that a certificate is revoked, and not since when.
      const since = registerMember(certificate, 'revocation', 'atMs');
      const atMs = typeof since === 'number' ? since : certificateSpec(certificate).notBeforeMs;
      const given = Number(revocationReason(certificate));
      // A reason that no list can carry must not keep all the others from being published.
      const reason = KNOWN_REASONS.has(given) ? given : REVOCATION_REASONS.unspecified;
      entries.push({ serial: certificate.id, atMs, reason });
      const isOld = reason === REVOCATION_REASONS.keyCompromise && !isCompromised(certificate);
      if (isOld && unnoted.length < PAGE) unnoted.push(certificate.id);
    }
    batches.push(encodeEntries(entries));
    if (page.length < PAGE) break;
    afterId = page.at(-1)!.id;
  }
  const { tag, thisUpdateMs, nextUpdateMs } = order;
  const number = (BigInt(order.number) << 32n) | BigInt(tag);
  return {
    der: authority.crl({ number, thisUpdateMs, nextUpdateMs, revoked: { batches } }),
    unnoted,
  };
}
