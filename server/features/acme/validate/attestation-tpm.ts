// The attestation format `tpm` (WebAuthn §8.3), as smallstep's client and Windows send it: a TPM
// certifies one of its keys with an attestation key, whose certificate identifies the device.
// Invariant: the attested key was generated in the TPM and cannot leave it, and was certified for
// this challenge and this account. Never here: the certificate chain, how structures are encoded.

import { hash, type KeyObject, verify } from 'node:crypto';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { GENERAL_NAME } from '../../../../core/lib/names/name-types.ts';
import { TAG } from '../../../../io/pki/der.ts';
import { readChildren, readDer, readObjectIdentifier } from '../../../../io/pki/der-reader.ts';
import type { Proof, Statement } from './attestation.ts';
import { type AttestingCertificate, refuse } from './attestation-chain.ts';
import type { CborValue } from './cbor-reader.ts';
import { readCertified, readTpmKey, readTpmSignature, type TpmSignature } from './tpm-structure.ts';

const EXT_KEY_USAGE = '2.5.29.37';
/** tcg-kp-AIKCertificate: the certificate's key signs only statements that its TPM generated. */
const FOR_ATTESTATIONS = '2.23.133.8.3';
const ALT_NAMES = '2.5.29.17';
/** The hashes of the COSE algorithms RS1, RS256, RS384 and RS512 (RFC 8812 §2). */
const RSA_HASHES: ReadonlyMap<CborValue | undefined, string> = new Map([
  [-65535, 'sha1'],
  [-257, 'sha256'],
  [-258, 'sha384'],
  [-259, 'sha512'],
]);

/** TPMA_OBJECT: the key was generated in this TPM, and stays in it and under this parent. */
const NEEDED = { fixedTpm: 1 << 1, fixedParent: 1 << 4, sensitiveDataOrigin: 1 << 5 };

/** Throws AttestationRefusal and DerError. */
export function readTpm(
  { statement, keyAuthorization }: Statement,
  { x509, extensions }: AttestingCertificate,
): Proof {
  if (statement.get('ver') !== '2.0') refuse('the attestation version ("ver") is not TPM 2.0');
  requireAttesting(extensions.get(EXT_KEY_USAGE));
  const bytes = (name: string): Uint8Array => {
    const value = statement.get(name);
    return value instanceof Uint8Array ? value : refuse(`the attestation has no "${name}"`);
  };
  const certInfo = bytes('certInfo');
  const { publicKey: signer } = x509;
  const signature = signatureOf(bytes('sig'), statement.get('alg'), signer);
  const isSigned =
    signer.asymmetricKeyType === signature.kind &&
    verify(signature.hash, certInfo, signer, signature.bytes);
  if (!isSigned) refuse('"certInfo" is not signed by the key of the first certificate');
  const key = readTpmKey(bytes('pubArea'));
  const certified = readCertified(certInfo);
  if (!equalBytes(certified.name, key.name)) refuse('the TPM certified a different key');
  // WebAuthn hashes with the signature's algorithm; smallstep's client always uses SHA-256.
  const digests = [signature.hash, 'sha256'].map((name) => hash(name, keyAuthorization, 'buffer'));
  if (!digests.some((digest) => equalBytes(certified.extraData, digest))) {
    refuse('the attestation was not created for this challenge');
  }
  const lacking = Object.entries(NEEDED).filter(([, bit]) => (key.attributes & bit) === 0);
  if (lacking.length > 0) {
    const names = lacking.map(([name]) => name).join(', ');
    refuse(
      `the key must be generated in the TPM and not be exportable; missing attributes: ${names}`,
    );
  }
  return { publicKey: key.publicKey, serials: urisIn(extensions.get(ALT_NAMES)) };
}

/** Windows sends a bare RSA signature, which is as long as the modulus, not a TPMT_SIGNATURE. */
function signatureOf(bytes: Uint8Array, alg: CborValue | undefined, key: KeyObject): TpmSignature {
  if (bytes.length * 8 !== key.asymmetricKeyDetails?.modulusLength) return readTpmSignature(bytes);
  const digest = RSA_HASHES.get(alg) ?? refuse('"alg" must be RS1, RS256, RS384 or RS512');
  return { hash: digest, kind: 'rsa', bytes };
}

/** Without this EKU, any certificate from that CA could vouch for keys that are not in a TPM. */
function requireAttesting(usage: Uint8Array | undefined): void {
  const what = 'extKeyUsage';
  const purposes =
    usage === undefined ? [] : readChildren(readDer(usage, TAG.sequence, what), what);
  if (purposes.some((purpose) => readObjectIdentifier(purpose, what) === FOR_ATTESTATIONS)) return;
  refuse(
    'the first certificate is not a TPM attestation key certificate (extKeyUsage ' +
      `${FOR_ATTESTATIONS})`,
  );
}

/** smallstep's attestation CA names the endorsement key of the TPM: `urn:ek:sha256:…`. */
function urisIn(names: Uint8Array | undefined): readonly string[] {
  if (names === undefined) return [];
  return readChildren(readDer(names, TAG.sequence, 'subjectAltName'), 'subjectAltName')
    .filter(({ tag }) => tag === GENERAL_NAME.uri)
    .map(({ content }) => Buffer.from(content).toString('latin1'));
}
