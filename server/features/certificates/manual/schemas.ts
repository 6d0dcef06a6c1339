// Response schemas for manual issuance.

import { DIFFERENCE_KINDS } from '../../../../io/pki/x509/compare.ts';
import * as s from '../../../api/schema.ts';

export type Previewed = s.Infer<typeof PREVIEWED_CERTIFICATE>;
export type Signed = s.Infer<typeof SIGNED_CERTIFICATE>;

const WARNING = s.object('RenewalWarning', 'A difference from the renewed certificate.', {
  kind: s.choice(DIFFERENCE_KINDS, 'How the field differs.'),
  field: s.text('`subject`, `issuer`, `key`, or the name or OID of an extension.'),
  message: s.text('The difference, worded for people.'),
  fix: s.nullable(s.text('How to avoid it.')),
});

const PREVIEWED = {
  names: s.texts('SANs, after the common name if that is not one of them.'),
  subject: s.texts('Subject fields, such as `CN "nas.example.com"`.'),
  keyUsages: s.texts('Key usages, such as `digitalSignature`.'),
  extendedKeyUsages: s.texts('Extended key usages: names such as `serverAuth`, or OIDs.'),
  ignored: s.texts(
    'What the CSR or the renewed certificate has and this one lacks, worded for people.',
  ),
  added: s.optional(
    s.texts('For a renewal: the extended key usages that the old certificate lacks.'),
  ),
  warnings: s.optional(s.list(WARNING, 'For a renewal: what it drops, widens or changes.')),
  ca: s.text('ID of the issuing CA. After a key change, a dot and a key tag follow the ID.'),
  profile: s.nullable(s.text('Certificate profile.')),
  keyType: s.text('Type of the public key, such as `rsa:2048`.'),
  notBeforeMs: s.time('Start of validity'),
  notAfterMs: s.time('Expiry'),
};

const SIGNED = {
  serial: s.text('Serial number, in lowercase hex.'),
  ...PREVIEWED,
  pem: s.text('The certificate in PEM format.'),
  chainPem: s.text('The certificate followed by the intermediates, as a TLS server sends them.'),
  rootPem: s.text('The root certificate.'),
};

export const PREVIEWED_CERTIFICATE = s.object(
  'PreviewedCertificate',
  'What the certificate would contain. Nothing was issued.',
  PREVIEWED,
);

export const SIGNED_CERTIFICATE = s.object(
  'SignedCertificate',
  'The certificate is issued.',
  SIGNED,
);

export const CREATED_CERTIFICATE = s.object(
  'CreatedCertificate',
  'The certificate is issued. Its private key cannot be fetched again.',
  {
    ...SIGNED,
    keyPem: s.optional(s.text('With the `pem` format: the unencrypted private key (PKCS#8).')),
    pkcs12: s.optional(
      s.text('With the other formats: base64 of a PKCS#12 file with key and chain.'),
    ),
    password: s.optional(s.text('Password of the PKCS#12 file, if the request had none.')),
  },
);
