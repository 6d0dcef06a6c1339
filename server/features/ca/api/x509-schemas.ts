// Response schemas for the contents of a certificate, whether a CA's or a client's.

import type { CertificateSummary } from '../../../../io/pki/x509/summary.ts';
import { list, type Members, object, text, texts, time } from '../../../api/schema.ts';

const SAN = object('San', 'A subject alternative name.', {
  type: text('Name type, such as `dns` or `ip`.'),
  value: text('The name.'),
});

export const X509_MEMBERS: Members<CertificateSummary> = {
  subject: text('Subject distinguished name. It can be empty.'),
  issuer: text('Issuer distinguished name.'),
  serial: text('Serial number, in lowercase hex.'),
  notBeforeMs: time('Start of validity'),
  notAfterMs: time('Expiry'),
  keyType: text('Key type, such as `ECDSA P-256` or `RSA 2048`.'),
  fingerprint: text('SHA-256 fingerprint, as OpenSSL prints it.'),
  sans: list(SAN, 'SANs.'),
  keyUsages: texts('Key usages.'),
  extendedKeyUsages: texts('EKUs, by their RFC 5280 name or by OID.'),
};
