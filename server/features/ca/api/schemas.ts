// Response schemas for CAs.

import type { CaFile } from '../../../../core/features/ca/files.ts';
import {
  choice,
  flag,
  integer,
  list,
  nullable,
  object,
  optional,
  type Schema,
  text,
  texts,
  time,
} from '../../../api/schema.ts';
import type { CaDetails, ChainCertificate, Endpoint, OtherKey } from '../queries.ts';
import { X509_MEMBERS } from './x509-schemas.ts';

const CA_ID = text('CA ID.');
const PREDATES_REKEY = flag(
  'True if the cluster secret was rotated, and the key is not known to be newer than that.',
);

const CHAIN_CERTIFICATE = object<ChainCertificate>('ChainCertificate', 'A CA certificate.', {
  ...X509_MEMBERS,
  role: choice(['intermediate', 'root'], 'Its place in the chain.'),
  pem: text('The certificate in PEM format.'),
});

const ENDPOINT = object<Endpoint>('Endpoint', 'Where clients check revocation.', {
  url: text('URL.'),
  isInCertificates: flag('True if new certificates contain the URL.'),
});

const OTHER_KEY = object<OtherKey>(
  'OtherKey',
  'A key that the CA used earlier or is about to use.',
  {
    id: text('The CA ID, followed by a dot and a tag for all but the first key.'),
    state: choice(['previous', 'next'], 'Whether the key comes before or after the current one.'),
    isRevoked: flag('Whether the key was revoked.'),
    predatesRekey: PREDATES_REKEY,
    crlUrl: text('URL of the CRL for certificates that this key signed.'),
    certificate: CHAIN_CERTIFICATE,
  },
);

export const CA: Schema = object<CaDetails>('Ca', 'A certificate authority.', {
  id: CA_ID,
  name: text('Common name of the signing certificate, or the ID if it has none.'),
  isDefault: flag('True for the CA that issues unless a profile or directory selects another.'),
  requiresProfile: flag('True if the CA issues only through its profiles.'),
  isRetired: flag('True if the CA requires a profile and has none, so that it issues nothing.'),
  version: text('Akamu version of the node that answered.'),
  directoryUrl: text('ACME directory URL.'),
  profiles: texts('Profiles that select this CA.'),
  validityDays: integer('Lifetime of certificates ordered without a profile.'),
  expiresMs: time('Earliest expiry in the chain'),
  isRevoked: flag('Whether the intermediate was revoked, so that the CA issues nothing.'),
  predatesRekey: PREDATES_REKEY,
  chain: list(CHAIN_CERTIFICATE, 'The chain, from the signing certificate to the root.'),
  crl: ENDPOINT,
  ocsp: ENDPOINT,
  rootUrl: nullable(text('URL of the root certificate. Null if this node does not have it.')),
  rootCrlUrl: nullable(text("URL of the root's CRL. Null if this node does not have one.")),
  otherKeys: list(OTHER_KEY, 'Earlier and upcoming keys.'),
});

export const CAS: Schema = object('Cas', 'The CAs that the caller may see.', {
  items: list(CA, 'CAs, the default CA first.'),
});

const CA_FILE = object<CaFile>('CaFile', 'A certificate or CRL signed by the root CA.', {
  ca: CA_ID,
  atMs: time('When it was added'),
  pem: text('The certificate or CRL in PEM format.'),
  key: optional(text('The encrypted private key, if the intermediate CA has a new key.')),
});

export const CA_FILES: Schema = object('CaFiles', 'Files added to the CA since it was created.', {
  files: list(CA_FILE, 'Certificates and CRLs.'),
  next: nullable(text('Pass this as `after` to get the next page. Null on the last page.')),
});

export const ADDED_CA_FILE: Schema = object('AddedCaFile', 'The file is stored.', {
  ca: CA_ID,
  file: text('File ID.'),
  changed: flag('False if the file was already stored.'),
});
