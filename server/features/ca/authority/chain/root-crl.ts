// The root's CRL. It is created with the root, the only time that the root key is sure to be
// available, and lasts as long, because verifiers that check the whole chain reject everything once
// it expires. It is stored in the certificate file so that it travels with the CA.
// Invariant: each CRL has a higher number than the previous one.
// Never here: CRLs of leaf certificates (server/features/revocation/crl-source.ts).

import { CRL_LABEL } from '../../../../../core/lib/pem.ts';
import { CLOCK_GRACE_MS } from '../../../../../core/lib/time.ts';
import { fromPem } from '../../../../../io/pki/pem.ts';
import type { Certificate } from '../../../../../io/pki/x509/certificate.ts';
import { buildCrl, type RevokedEntry } from '../../../../../io/pki/x509/crl.ts';
import {
  isCrlSignedBy,
  parseCrl,
  type RevocationList,
} from '../../../../../io/pki/x509/crl-reader.ts';
import type { Issuer } from '../../../../../io/pki/x509/issuer.ts';
import { attempt } from '../../../../../io/pki/x509/refusal.ts';
import { floorToSecond } from '../profile.ts';

export { CRL_LABEL };

/** The root's next CRL, as DER. */
export function signRootCrl(
  root: Issuer,
  nowMs: number,
  lastNumber = 0n,
  revoked: readonly RevokedEntry[] = [],
): Uint8Array {
  const seconds = BigInt(Math.floor(nowMs / 1000));
  const next = lastNumber + 1n;
  return buildCrl({
    issuer: root,
    number: next > seconds ? next : seconds,
    thisUpdateMs: floorToSecond(nowMs - CLOCK_GRACE_MS),
    nextUpdateMs: root.certificate.notAfterMs,
    revoked,
  });
}

/** This root's newest CRL in a PEM text. Anything else in the text is ignored. */
export function findRootCrl(pem: string, root: Certificate): RevocationList | undefined {
  const lists = fromPem(pem).flatMap(({ label, der }) => {
    if (label !== CRL_LABEL) return [];
    const reading = attempt('the CRL', () => {
      const list = parseCrl(der);
      return isCrlSignedBy(list, root) ? [list] : [];
    });
    return reading.ok ? reading.value : [];
  });
  return newestCrl(lists);
}

export function newestCrl(lists: readonly RevocationList[]): RevocationList | undefined {
  return lists.toSorted((a, b) => (a.number < b.number ? 1 : -1))[0];
}
