// The parsers of DER, CBOR and other binary formats, each with a valid sample.

import {
  encodeEntry,
  encodeExtensions,
  readEntry,
} from '../../../core/features/issuance-log/entry.ts';
import { vector } from '../../../core/features/issuance-log/tls-encoding.ts';
import { concatBytes, toBase64, toUtf8 } from '../../../core/lib/bytes.ts';
import { readResponse } from '../../../io/dns/response.ts';
import { writeAnswer } from '../../../io/dns/testing/dns-message.ts';
import { decode as decodeCbor, encode as encodePeerCbor } from '../../../io/peer/channel/cbor.ts';
import { readSigned, signContent } from '../../../io/peer/channel/signed-data.ts';
import { readNodeCertificate } from '../../../io/peer/identity/node-certificate.ts';
import { encodeFrame, FrameReader } from '../../../io/peer/mux-frames.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import {
  bitString,
  characterString,
  encode,
  explicit,
  integer,
  nullValue,
  objectIdentifier,
  octetString,
  sequence,
  setOf,
  TAG,
  time,
} from '../../../io/pki/der.ts';
import { isDer, readDer } from '../../../io/pki/der-reader.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { readCertificate } from '../../../io/pki/x509/certificate.ts';
import { readSubtrees } from '../../../io/pki/x509/compare-constraints.ts';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { readCsr } from '../../../io/pki/x509/csr.ts';
import {
  readAuthorityKeyIdentifier,
  readBasicConstraints,
  readSubjectKeyIdentifier,
} from '../../../io/pki/x509/extension-reader.ts';
import { readCaKey } from '../../../io/pki/x509/keys.ts';
import { signCsr } from '../../../io/pki/x509/make-csr.ts';
import { readManualCsr } from '../../../io/pki/x509/manual-csr.ts';
import { isSameName } from '../../../io/pki/x509/name.ts';
import { readOcspRequest } from '../../../io/pki/x509/ocsp-request.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { summarize } from '../../../io/pki/x509/summary.ts';
import { readPurposes } from '../../../server/ca/chain/limits.ts';
import { readCbor } from '../../../server/features/acme/validate/cbor-reader.ts';
import { readAttestation } from '../../../server/features/acme/validate/device-attest-01.ts';
import {
  certified,
  encodeCbor,
  NOW_MS,
  newKeys,
  root,
  stepObject,
} from '../../../server/features/acme/validate/testing/device.ts';
import { FOR_ATTESTATIONS, tpmObject } from '../../../server/features/acme/validate/testing/tpm.ts';
import { readChallengeCertificate } from '../../../server/features/acme/validate/tls-alpn-01.ts';
import { readBundle } from '../../../server/features/cluster/setup/invitation-file.ts';
import {
  authorityName,
  parseAuthorityName,
  readLogAuthority,
} from '../../../server/features/issuance-log/authority-certificate.ts';
import { readProof } from '../../../server/features/issuance-log/certificate-proof.ts';
import { logEntryOf, readLogEntry } from '../../../server/features/issuance-log/entry.ts';
import { readBundle as readEntryBundle } from '../../../server/features/issuance-log/resources.ts';
import { readCosigner } from '../../../server/features/issuance-log/witness.ts';
import { built, der, type Parser } from './growing-inputs.ts';

const KEY_DER = sequence(
  integer(0),
  sequence(objectIdentifier('1.3.101.112')),
  octetString(octetString(new Uint8Array(32))),
);
const KEY = unwrapOrRefuse(readCaKey(toPem('PRIVATE KEY', KEY_DER)));
const NAME = sequence(
  setOf(sequence(encodedOid('commonName'), characterString(TAG.utf8String, 'a0000.test'))),
);
/** Its last arc is written as the digits 0000, which differ in each copy. */
const OTHER_OID = objectIdentifier('1.2.48.48.48.48');
const EXTENSIONS = sequence(
  extension(encodedOid('keyUsage'), bitString(Uint8Array.of(0x80), 7)),
  extension(encodedOid('extKeyUsage'), sequence(OTHER_OID)),
  extension(encodedOid('subjectAltName'), sequence(encode(0x82, toUtf8('a0000.test')))),
  extension(OTHER_OID, integer(1)),
);
const TBS = sequence(
  explicit(0, integer(2)),
  integer(1),
  KEY.signatureAlgorithm,
  NAME,
  sequence(time(0), time(0)),
  NAME,
  KEY.publicKey.spki,
  explicit(3, EXTENSIONS),
);
const CRL = sequence(
  integer(1),
  KEY.signatureAlgorithm,
  NAME,
  time(0),
  time(0),
  sequence(sequence(integer(1), time(0))),
  explicit(0, sequence(extension(encodedOid('crlNumber'), integer(1)))),
);
const CERT_ID = sequence(sequence(encodedOid('sha1')), octetString(), octetString(), integer(1));
const MANUFACTURER = root();
const DEVICE_KEYS = newKeys();
const RSA_KEY = sequence(integer(2n ** 2047n + 1n), integer(65_537));

export const BINARY_PARSERS: readonly Parser[] = [
  der('certificate', readCertificateEveryWay, TBS),
  built(
    'node certificate',
    readNodeCertificate,
    (n) => certified(MANUFACTURER, { name: 'a'.repeat(n) }).der,
  ),
  der('CRL', (tbs) => parseCrl(signed(tbs)), CRL),
  der('CSR subject', (name) => readRequest(name, EXTENSIONS), NAME),
  der('CSR extensions', (extensions) => readRequest(NAME, extensions), EXTENSIONS),
  der(
    'RSA key',
    (key) =>
      readPublicKey(sequence(sequence(encodedOid('rsaEncryption'), nullValue()), bitString(key)))
        .ok || 'weak',
    RSA_KEY,
  ),
  der('private key', (key) => readCaKey(toPem('PRIVATE KEY', key)), KEY_DER),
  der('name', (name) => !isSameName(name, sequence()), NAME),
  der('OCSP request', readOcspRequest, sequence(sequence(sequence(sequence(CERT_ID))))),
  der('basic constraints', readBasicConstraints, sequence(integer(1))),
  der('name constraints', readSubtrees, sequence(encode(0xa0, sequence(encode(0x82, integer(1)))))),
  der('key identifier', readSubjectKeyIdentifier, octetString(integer(1))),
  der('authority key identifier', readAuthorityKeyIdentifier, sequence(encode(0x80, integer(1)))),
  der('purposes', readPurposes, sequence(OTHER_OID)),
  built('nested DER', isDer, (n) => copies(n, NAME).reduce((inner) => sequence(inner))),
  der(
    'signed peer message',
    (certificate) =>
      readSigned(
        '1.2.3',
        signContent(
          { key: DEVICE_KEYS.privateKey, certificate, keyId: NAME },
          '1.2.3',
          certificate,
        ),
      ),
    NAME,
  ),

  der('attested serial number', (serial) => attest('step', serial), integer(1)),
  built(
    'TPM attestation',
    (name: Uint8Array) => attest('tpm', name),
    (n) => sequence(...copies(n, encode(0x82, toUtf8('a')))),
  ),
  built('CBOR', readCbor, (n) =>
    encodeCbor({ a: 'é'.repeat(n), b: copies(Math.ceil(n / 10), NAME) }),
  ),
  built<Uint8Array>(
    'peer CBOR',
    (bytes: Uint8Array) => decodeCbor(bytes, { bytes: 1 << 20, depth: 8, values: 1 << 20 }),
    (n: number) => encodePeerCbor(Object.fromEntries(copies(n, ['é']).entries())),
  ),
  built(
    'peer frames',
    (bytes: Buffer) => new FrameReader().read(bytes),
    (n) => Buffer.concat(copies(n, encodeFrame(1, 200, NAME))),
  ),
  built('peer frame, byte by byte', readSlowly, (n) => encodeFrame(1, 200, new Uint8Array(n))),
  built('DNS response', (message: Buffer) => readResponse(message, 'a0'), aliasChain),

  built('log entry', readEntry, (n) =>
    encodeEntry({ extensions: entryExtensions(n), type: 1, data: NAME }),
  ),
  built('entry bundle', readEntryBundle, (n) => concatBytes(...copies(n, vector(2, NAME)))),
  built('inclusion proof', readProof, (n) =>
    concatBytes(
      encodeExtensions(entryExtensions(n)),
      new Uint8Array(12),
      vector(2, new Uint8Array(32 * n)),
      vector(2),
    ),
  ),
  built('invitation', (text) => readBundle(text, 'file'), invitation),
  der('log authority name', parseAuthorityName, authorityName('32473.1')),
];

function copies<T>(length: number, value: T): T[] {
  return Array.from({ length }, () => value);
}

function extension(oid: Uint8Array, value: Uint8Array): Uint8Array {
  return sequence(oid, octetString(value));
}

function signed(tbs: Uint8Array): Uint8Array {
  return sequence(tbs, KEY.signatureAlgorithm, bitString(new Uint8Array(64)));
}

/** Some readers want a special certificate, and parse all of this one before they refuse it. */
function readCertificateEveryWay(tbs: Uint8Array): unknown {
  const certificate = signed(tbs);
  readLogAuthority(certificate);
  readCosigner(toPem('CERTIFICATE', certificate), '1');
  return (
    summarize(certificate) &&
    readCertificate(certificate).ok &&
    readChallengeCertificate(certificate) &&
    readLogEntry(logEntryOf(tbs))
  );
}

function readRequest(subject: Uint8Array, extensions: Uint8Array): unknown {
  const request = signCsr(KEY, subject, [readDer(extensions, TAG.sequence, 'the list').content]);
  return [readCsr(request), readManualCsr(request)].every(({ ok }) => ok);
}

/** A TPM's certificate names no device here, so its attestation is read in full and then refused. */
function attest(format: 'step' | 'tpm', value: Uint8Array): unknown {
  const extensions = new Map(
    format === 'step'
      ? [['1.3.6.1.4.1.41482.3.7', value]]
      : [FOR_ATTESTATIONS, ['2.5.29.17', value]],
  );
  const chain = [certified(MANUFACTURER, { extensions, keys: DEVICE_KEYS })] as const;
  const { ok } = readAttestation({
    object:
      format === 'step' ? stepObject(chain, 'a.b') : tpmObject(chain, DEVICE_KEYS.publicKey, 'a.b'),
    identifier: { type: 'permanent-identifier', value: '1' },
    token: 'a',
    keyAuthorization: 'a.b',
    roots: { [format]: [toBase64(MANUFACTURER.der)] },
    nowMs: NOW_MS,
  });
  return ok || format === 'tpm';
}

function readSlowly(frame: Buffer): unknown {
  const reader = new FrameReader();
  return Array.from(frame, (byte) => reader.read(Buffer.of(byte))).at(-1);
}

function aliasChain(length: number): Buffer {
  const question = { id: 1, name: '', type: 'CAA', section: Buffer.alloc(5) } as const;
  return writeAnswer(
    question,
    Array.from({ length }, (_, at) => ({
      name: `a${at}`,
      data: { type: 'CNAME', value: `a${at + 1}` },
    })),
  );
}

function entryExtensions(length: number): readonly { type: number; data: Uint8Array }[] {
  return Array.from({ length }, (_, type) => ({ type, data: new Uint8Array(1) }));
}

/** Version 1, then the content and its checksum. */
function invitation(length: number): string {
  const body = Buffer.alloc(length, 1);
  return toPem('AKAMU INVITATION', concatBytes(body, sha256(body).subarray(0, 8)));
}
