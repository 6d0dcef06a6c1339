// What the commands do about revoked keys.
// Never here: deciding whether a key is revoked (core/features/ca/hierarchy.ts).

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { CaError } from './config.ts';
import { generationsOf, type KeyHistory } from './issuers.ts';

/** Call before a key is certified, put into a CSR or imported. Throws CaError if it was revoked. */
export function requireUnrevoked(history: KeyHistory, spki: Uint8Array): void {
  for (const { issuer, revocation } of generationsOf(history)) {
    if (revocation === undefined || !equalBytes(issuer.certificate.spki, spki)) continue;
    throw new CaError(
      `this key cannot be certified again, because certificate ${revocation.serial} was ` +
        'revoked; use --new-key',
    );
  }
}

/** That serial number, and those of all `known` certificates for its key, which a thief could use. */
export function serialsToRevoke(
  serial: string,
  reason: number,
  known: readonly Certificate[],
): readonly string[] {
  const named = known.find((each) => each.serial === serial);
  if (named === undefined || reason === REVOCATION_REASONS.superseded) return [serial];
  const sameKey = known.filter(({ spki }) => equalBytes(spki, named.spki));
  return [...new Set(sameKey.map((each) => each.serial))];
}
