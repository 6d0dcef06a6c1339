// The attestation format `tpm` (WebAuthn §8.3), as smallstep's client sends it: a TPM certifies a key that
// it has made, with a key for attestations, of which a CA says in which device it is.
// Invariant: the attested key was made in the TPM and cannot leave it, and was certified for this
// challenge and this account. Never here: the chain of certificates, how structures are encoded.

import { hash, verify } from 'node:crypto';
import { equalBytes } from '../../core/lib/bytes.ts';
import { TAG } from '../crypto/der.ts';
import { childrenOf, objectIdentifierOf, readDer } from '../crypto/der-reader.ts';
import type { Proof, Statement } from './attestation.ts';
import { type AttestingCertificate, refuse } from './attestation-chain.ts';
import { readCertified, readTpmKey, readTpmSignature } from './tpm-structure.ts';

const EXT_KEY_USAGE = '2.5.29.37';
/** tcg-kp-AIKCertificate: the key of the certificate signs nothing but what its TPM knows to be true. */
const FOR_ATTESTATIONS = '2.23.133.8.3';
const ALT_NAMES = '2.5.29.17';
const URI = 0x86;

/** TPMA_OBJECT: it was made there, and stays in this TPM and under this parent. */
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
  const signature = readTpmSignature(bytes('sig'));
  const { publicKey: signer } = x509;
  const isSigned =
    signer.asymmetricKeyType === signature.kind &&
    verify(signature.hash, certInfo, signer, signature.bytes);
  if (!isSigned) refuse('"certInfo" is not signed by the key of the first certificate');
  const key = readTpmKey(bytes('pubArea'));
  const certified = readCertified(certInfo);
  if (!equalBytes(certified.name, key.name)) refuse('the TPM certified a different key');
  if (!equalBytes(certified.extraData, hash('sha256', keyAuthorization, 'buffer'))) {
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

/** Without it, whoever has any certificate of that CA could vouch for keys that are in no TPM. */
function requireAttesting(usage: Uint8Array | undefined): void {
  const what = 'extKeyUsage';
  const purposes = usage === undefined ? [] : childrenOf(readDer(usage, TAG.sequence, what), what);
  if (purposes.some((purpose) => objectIdentifierOf(purpose, what) === FOR_ATTESTATIONS)) return;
  refuse(
    'the first certificate is not a TPM attestation key certificate (extKeyUsage ' +
      `${FOR_ATTESTATIONS})`,
  );
}

/** smallstep's attestation CA names the endorsement key of the TPM: `urn:ek:sha256:…`. */
function urisIn(names: Uint8Array | undefined): readonly string[] {
  if (names === undefined) return [];
  return childrenOf(readDer(names, TAG.sequence, 'subjectAltName'), 'subjectAltName')
    .filter(({ tag }) => tag === URI)
    .map(({ content }) => Buffer.from(content).toString('latin1'));
}
