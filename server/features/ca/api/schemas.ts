// Response schemas for CAs, and for the contents of any certificate.

import type { CaFile } from '../../../../core/features/ca/files.ts';
import type {
  CaChain,
  CaIssuer,
  CaRecords,
  CaRevocation,
} from '../../../../core/features/ca/records.ts';
import { SUBORDINATE_STATES, type Subordinate } from '../../../../core/features/ca/subordinates.ts';
import type { CertificateSummary } from '../../../../io/pki/x509/summary.ts';
import * as s from '../../../api/schema.ts';

const SAN = s.object('San', 'A subject alternative name.', {
  type: s.text('Name type, such as `dns` or `ip`.'),
  value: s.text('The name.'),
});

export const X509_MEMBERS = {
  subject: s.text('Subject distinguished name. It can be empty.'),
  issuer: s.text('Issuer distinguished name.'),
  serial: s.text('Serial number, in lowercase hex.'),
  notBeforeMs: s.time('Start of validity'),
  notAfterMs: s.time('Expiry'),
  keyType: s.text('Key type, such as `ECDSA P-256` or `RSA 2048`.'),
  fingerprint: s.text('SHA-256 fingerprint, as OpenSSL prints it.'),
  sans: s.list(SAN, 'SANs.'),
  keyUsages: s.texts('Key usages.'),
  extendedKeyUsages: s.texts('EKUs, by their RFC 5280 name or by OID.'),
} satisfies s.Members<CertificateSummary>;

const CA_ID = s.text('CA ID.');
const PREDATES_REKEY = s.flag(
  'True if the cluster secret was rotated, and the key is not known to be newer than that.',
);

const EXPLANATION = s.object('Explanation', 'A warning in parts.', {
  problem: s.text('What is wrong.'),
  fix: s.optional(s.text('The next step.')),
  command: s.optional(s.text('A command that follows `fix`.')),
});
const EXPLANATIONS = s.list(EXPLANATION, 'The parts of each entry in `warnings`.');

const CHAIN_CERTIFICATE = s.object('ChainCertificate', 'A CA certificate.', {
  ...X509_MEMBERS,
  role: s.choice(['intermediate', 'root'], 'Its place in the chain.'),
  pem: s.text('The certificate in PEM format.'),
});

const ENDPOINT = s.object('Endpoint', 'Where clients check revocation.', {
  url: s.text('URL.'),
  isInCertificates: s.flag('True if new certificates contain the URL.'),
});

const OTHER_KEY = s.object('OtherKey', 'A key that the CA used earlier or is about to use.', {
  id: s.text('The CA ID, followed by a dot and a tag for all but the first key.'),
  state: s.choice(['previous', 'next'], 'Whether the key comes before or after the current one.'),
  isRevoked: s.flag('Whether the key was revoked.'),
  predatesRekey: PREDATES_REKEY,
  crlUrl: s.text('URL of the CRL for certificates that this key signed.'),
  certificate: CHAIN_CERTIFICATE,
});

export const SUBORDINATE = s.object('SubordinateCa', 'A CA that the root has signed for others.', {
  ...X509_MEMBERS,
  state: s.choice(
    SUBORDINATE_STATES,
    '`replaced` means that a later one has the same subject and key, or was named as its successor.',
  ),
  pathLength: s.nullable(s.integer('How many CAs may follow it in a chain. Null for any number.')),
  nameConstraints: s.texts('The domains and networks that it may certify. Empty for any.'),
  allowsAnyUri: s.flag('True if it has no name constraints on URIs.'),
  pem: s.text('The certificate in PEM format.'),
});

export const CA = s.object('Ca', 'A certificate authority.', {
  id: CA_ID,
  name: s.text('Common name of the signing certificate, or the ID if it has none.'),
  isDefault: s.flag('True for the CA that issues unless a profile or directory selects another.'),
  requiresProfile: s.flag('True if the CA issues only through its profiles.'),
  isRetired: s.flag('True if the CA requires a profile and has none, so that it issues nothing.'),
  version: s.text('Akamu version of the node that answered.'),
  directoryUrl: s.text('ACME directory URL.'),
  profiles: s.texts('Profiles that select this CA.'),
  validityDays: s.integer('Lifetime of certificates ordered without a profile.'),
  expiresMs: s.time('Earliest expiry in the chain'),
  isRevoked: s.flag('Whether the intermediate was revoked, so that the CA issues nothing.'),
  predatesRekey: PREDATES_REKEY,
  chain: s.list(CHAIN_CERTIFICATE, 'The chain, from the signing certificate to the root.'),
  newRoot: s.optional(CHAIN_CERTIFICATE),
  crl: ENDPOINT,
  ocsp: ENDPOINT,
  rootUrl: s.nullable(s.text('URL of the root certificate. Null if this node does not have it.')),
  rootCrlUrl: s.nullable(s.text("URL of the root's CRL. Null if this node does not have one.")),
  otherKeys: s.list(OTHER_KEY, 'Earlier and upcoming keys.'),
  subordinates: s.list(SUBORDINATE, 'Subordinate CAs under its roots, oldest first.'),
  warnings: s.texts('What remains to be done after a change, and how.'),
  explanations: EXPLANATIONS,
});

export const CAS = s.object('Cas', 'The CAs that the caller may see.', {
  items: s.list(CA, 'CAs, the default CA first.'),
});

const CA_FILE = s.object<CaFile>('CaFile', 'A certificate or CRL signed by the root CA.', {
  ca: CA_ID,
  atMs: s.time('When it was added'),
  pem: s.text('The certificate or CRL in PEM format.'),
  key: s.optional(s.text('The encrypted private key, if the intermediate CA has a new key.')),
});

export const CA_FILES = s.object('CaFiles', 'Files added to the CA since it was created.', {
  files: s.list(CA_FILE, 'Certificates and CRLs.'),
  next: s.nullable(s.text('Pass this as `after` to get the next page. Null on the last page.')),
});

export const ADDED_CA_FILE = s.object('AddedCaFile', 'The file is stored.', {
  ca: CA_ID,
  file: s.text('File ID.'),
  changed: s.flag('False if the file was already stored.'),
});

const KEY_HASH = 'SHA-256 of a public key, in base64url';
const REFERENCE = {
  parent: s.text(`The signer: ${KEY_HASH}.`),
  serial: s.text('Serial number in hex.'),
};
const CERTIFICATE_REF = s.object('CaCertificateRef', 'A certificate as a CRL names it.', REFERENCE);
const CHANGE = {
  ca: CA_ID,
  key: s.text(`The intermediate's key: ${KEY_HASH}.`),
  number: s.integer('Its position among the changes to the CA.'),
  atMs: s.time('When it was added'),
  isWithdrawn: s.optional(s.flag('True if it no longer has any effect.')),
};

const ISSUER = s.object<CaIssuer>('CaIssuer', 'A key that follows the first one.', {
  ...CHANGE,
  delayMs: s.integer('The least time until it takes over, in milliseconds.'),
  local: s.optional(
    s.object('LocalCaKey', 'Set if operators put the key on each node.', {
      secretGeneration: s.integer('Rotations of the cluster secret before it was added.'),
    }),
  ),
  isDistributed: s.optional(s.flag('For a local key: true once every node had it.')),
});

const CHAIN = s.object<CaChain>('CaChain', 'A chain for one key.', {
  ...CHANGE,
  id: s.text('ID of the file that defines it.'),
  notAfterMs: s.time('Expiry of the intermediate'),
  withdrawnMs: s.optional(s.time('When it was withdrawn')),
  isRenewal: s.flag('False if the key had this certificate before.'),
  path: s.list(CERTIFICATE_REF, 'The default chain.'),
  own: s.list(CERTIFICATE_REF, 'The certificates of the key itself.'),
});

const REVOCATION = s.object<CaRevocation>('CaRevocation', 'A revoked intermediate.', {
  ...REFERENCE,
  atMs: s.time('When it was revoked'),
  reason: s.integer('Reason code (RFC 5280 §5.3.1).'),
});

const SUBORDINATE_RECORD = s.object<Subordinate>('SubordinateCaRecord', 'A subordinate CA.', {
  ...REFERENCE,
  key: s.text(`Its key: ${KEY_HASH}.`),
  subject: X509_MEMBERS.subject,
  notAfterMs: X509_MEMBERS.notAfterMs,
  pem: s.text('The certificate in PEM format.'),
  atMs: s.time('When it was recorded'),
  keepsNamesakes: s.optional(s.flag('Absent if it replaces all earlier ones with its subject.')),
  successor: s.optional(s.text('The one that an operator named, as `PARENT/SERIAL`, or `none`.')),
});

export const CA_STATE = s.object('CaState', 'What the `akamu ca` commands build on.', {
  records: s.object<CaRecords>('CaRecords', 'The replicated state.', {
    issuers: s.list(ISSUER, 'Later keys.'),
    chains: s.list(CHAIN, 'Later chains.'),
    revocations: s.list(REVOCATION, "What the CA's parents have revoked, for any CA."),
  }),
  crls: s.texts("Each parent's newest CRL and its newest full one, in PEM format."),
  certificates: s.texts('Every certificate that its chains have had, in PEM format.'),
  subordinates: s.list(SUBORDINATE_RECORD, 'Subordinate CAs under its roots.'),
  sharedFiles: s.list(
    CA_FILE,
    'What nodes have replicated about their own files, such as a replaced key or a former ID.',
  ),
  nextKeys: s.texts(`The keys that this node has from next_key_files: ${KEY_HASH}.`),
  newest: s.object('NewestCaKey', 'The newest key that this node has.', {
    certificate: s.text('SHA-256 of its certificate, in base64url.'),
    root: s.text(`The top of its default chain: ${KEY_HASH}.`),
    isRevoked: s.flag('Whether it was revoked.'),
    waitsFor: s.texts('For a local key: the URLs of the nodes that lack it.'),
    waitsForNames: s.texts('The names of those nodes.'),
  }),
});

export const CA_WITHDRAWAL = s.object('CaWithdrawal', 'The key, chain or file is withdrawn.', {
  changed: s.flag('False if it was already withdrawn.'),
});

export const CA_IMPACT = s.object('CaImpact', 'What a change to a CA would do.', {
  untrusted: s.nullable(
    s.integer('Valid certificates that would become untrusted. Null if they cannot be counted.'),
  ),
  stoppedCas: s.texts('The CAs that would have no key left to issue with.'),
  certified: s.texts("The IDs in `withdraw` that the CA's own root has certified."),
  warnings: s.texts('Other certificates that would stop verifying, and why.'),
  explanations: EXPLANATIONS,
});
