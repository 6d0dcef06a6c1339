// The extended key usages (EKUs) that have rules, and the key usages that each one needs
// (RFC 5280 §4.2.1.12). Invariant: a certificate is refused only if it can serve none of its EKUs.
// Never here: which key usages a key supports (leaf-policy.ts), config warnings (settings/usages.ts).

import { LEAF_KEY_USAGES, type LeafKeyUsage } from '../../../core/features/ca/issuance.ts';
import type { DottedOid } from '../../../core/lib/x509.ts';
import { OID, type Oid } from '../../../io/pki/x509/oids.ts';

export interface Purpose {
  /** Its name in a profile's `eku`, if it has one. */
  readonly name?: string;
  readonly oid: DottedOid;
  /** A certificate should have one of these key usages. */
  readonly needs: readonly LeafKeyUsage[];
  /** Key usages that only some software accepts instead. */
  readonly tolerates: readonly LeafKeyUsage[];
}

const PURPOSES: readonly Purpose[] = [
  // RSA key exchange and static ECDH need no signature, but TLS 1.3 has neither (RFC 8446 §4.4.2.2).
  {
    name: 'server_auth',
    oid: OID.serverAuth,
    needs: ['digitalSignature'],
    tolerates: ['keyEncipherment', 'keyAgreement'],
  },
  {
    name: 'client_auth',
    oid: OID.clientAuth,
    needs: ['digitalSignature'],
    tolerates: ['keyAgreement'],
  },
  {
    name: 'code_signing',
    oid: OID.codeSigning,
    needs: ['digitalSignature'],
    tolerates: ['contentCommitment'],
  },
  // RFC 8550 §4.4.2: a certificate may be for signing alone, or for encryption alone.
  {
    name: 'email_protection',
    oid: OID.emailProtection,
    needs: ['digitalSignature', 'contentCommitment', 'keyEncipherment', 'keyAgreement'],
    tolerates: [],
  },
  // RFC 5280 allows either, but Java rejects contentCommitment alone.
  {
    name: 'time_stamping',
    oid: OID.timeStamping,
    needs: ['digitalSignature'],
    tolerates: ['contentCommitment'],
  },
  // OpenSSL ignores the key usage of an OCSP responder.
  {
    oid: OID.ocspSigning,
    needs: ['digitalSignature', 'contentCommitment'],
    tolerates: LEAF_KEY_USAGES,
  },
];

/** The OID of an entry in a profile's `eku`. */
export function purposeOid(eku: string): DottedOid {
  return PURPOSES.find(({ name }) => name === eku)?.oid ?? (eku as DottedOid);
}

/** Undefined for an EKU without rules. */
export function findPurpose(oid: DottedOid): Purpose | undefined {
  return PURPOSES.find((purpose) => purpose.oid === oid);
}

/** RFC 3161 §2.3: a time-stamping authority has only that EKU, and the extension is critical. */
export function isTimeStampingOnly(purposes: readonly Oid[]): boolean {
  return purposes.length === 1 && purposes[0] === OID.timeStamping;
}

/** RFC 5280 §4.2.1.12: a certificate must not be used unless a key usage and an EKU are consistent. */
export function isUsable(purposes: readonly DottedOid[], usages: readonly LeafKeyUsage[]): boolean {
  return purposes.map(findPurpose).some((purpose) => {
    const accepted = purpose ? [...purpose.needs, ...purpose.tolerates] : LEAF_KEY_USAGES;
    return usages.some((usage) => accepted.includes(usage));
  });
}
