// The self-signed certificate (RFC 5280) that authenticates a node's descriptor. The subject is the
// node id, notBefore is the descriptor's creation time, and the SANs are the node's URL and the
// hash of its KEM key as a `ni` URI (RFC 6920).
// Invariant: the signed part is a function of the descriptor and the signing key, so it is verified
// by rebuilding it. Only the node itself can change its URL or its KEM key.
// Never here: trust. An authentic descriptor does not imply membership.

import { createPublicKey, hash, type KeyObject, sign, verify } from 'node:crypto';
import { equalBytes, toBase64Url } from '../../../core/lib/bytes.ts';
import { kemSpki } from '../../pki/crypto/ml-kem.ts';
import {
  bitString,
  characterString,
  contextTag,
  explicit,
  integer,
  objectIdentifier,
  sequence,
  time,
  unsignedInteger,
} from '../../pki/der.ts';
import { type Certificate, NO_EXPIRY_MS, parseCertificate } from '../../pki/x509/certificate.ts';
import {
  basicConstraintsLeaf,
  extension,
  keyUsage,
  subjectKeyIdentifier,
} from '../../pki/x509/extensions.ts';
import { keyIdOf } from '../../pki/x509/issuer.ts';
import { encodeName } from '../../pki/x509/name.ts';

const ECDSA_SHA256 = sequence(objectIdentifier('1.2.840.10045.4.3.2'));
/** The bytes that precede the uncompressed point in a P-256 SubjectPublicKeyInfo. */
const P256_SPKI_HEAD = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex');
const P256_SPKI_BYTES = 91;

/** The descriptor fields that the certificate covers. */
export interface CertificateContent {
  readonly url: string;
  readonly kemPublicKey: Uint8Array;
  /** Whole seconds, Unix ms. */
  readonly madeMs: number;
}

export interface NodeCertificate {
  readonly spki: Uint8Array;
  /** Its subjectKeyIdentifier, by which messages name their signer. */
  readonly keyId: Uint8Array;
}

/** The first 20 bytes of SHA-256 over the SubjectPublicKeyInfo, base64url. */
export function nodeIdOf(spki: Uint8Array): string {
  return toBase64Url(hash('sha256', spki, 'buffer').subarray(0, 20));
}

export function makeNodeCertificate(content: CertificateContent, key: KeyObject): Uint8Array {
  const spki = new Uint8Array(createPublicKey(key).export({ type: 'spki', format: 'der' }));
  const tbs = signedPart(content, spki);
  return sequence(tbs, ECDSA_SHA256, bitString(sign('sha256', tbs, key)));
}

/** Throws unless it is a certificate for a P-256 key. */
export function readNodeCertificate(der: Uint8Array): NodeCertificate {
  const { spki } = partsOf(der);
  return { spki, keyId: keyIdOf(pointOf(spki)) };
}

/** True when the key inside has signed exactly this content. */
export function vouchesFor(der: Uint8Array, content: CertificateContent): boolean {
  const { tbs, spki } = partsOf(der);
  return equalBytes(tbs, signedPart(content, spki)) && isSelfSigned(der);
}

export function isSelfSigned(der: Uint8Array): boolean {
  const { tbs, spki, signature } = partsOf(der);
  return verify('sha256', tbs, publicKeyOf(spki), signature);
}

export function publicKeyOf(spki: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.from(spki), type: 'spki', format: 'der' });
}

function signedPart(content: CertificateContent, spki: Uint8Array): Uint8Array {
  const { url, kemPublicKey, madeMs } = content;
  const kemHash = hash('sha256', kemSpki(kemPublicKey), 'base64url');
  const id = nodeIdOf(spki);
  const name = encodeName({ commonName: id });
  const serial = hash('sha256', `${id} ${madeMs} ${url} ${kemHash}`, 'buffer').subarray(0, 16);
  const names = [url, `ni:///sha-256;${kemHash}`].map((uri) =>
    characterString(contextTag(6, 'primitive'), uri),
  );
  const extensions = [
    basicConstraintsLeaf(),
    keyUsage(['digitalSignature']),
    subjectKeyIdentifier(keyIdOf(pointOf(spki))),
    extension('subjectAltName', 'not critical', sequence(...names)),
  ];
  return sequence(
    explicit(0, integer(2)),
    unsignedInteger(serial),
    ECDSA_SHA256,
    name,
    sequence(time(madeMs), time(NO_EXPIRY_MS)),
    name,
    spki,
    explicit(3, sequence(...extensions)),
  );
}

function partsOf(der: Uint8Array): Certificate {
  const certificate = parseCertificate(der);
  const { spki, signatureAlgorithm: algorithm } = certificate;
  const isP256 =
    spki.length === P256_SPKI_BYTES &&
    equalBytes(spki.subarray(0, P256_SPKI_HEAD.length), P256_SPKI_HEAD) &&
    spki[P256_SPKI_HEAD.length] === 4;
  if (!isP256) throw new Error("the certificate's key is not P-256");
  if (!equalBytes(algorithm, ECDSA_SHA256)) throw new Error('the algorithm is not ECDSA-SHA-256');
  return certificate;
}

function pointOf(spki: Uint8Array): Uint8Array {
  return spki.subarray(P256_SPKI_HEAD.length);
}
