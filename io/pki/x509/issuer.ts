// A CA's signing key and its certificate, as needed for certificates, CRLs and OCSP responses.
// Invariant: the subject and key identifier are copied byte for byte from the certificate, so
// everything we issue chains to it, whichever tool created it.

import { hash } from 'node:crypto';
import { type Certificate, parseCertificate } from './certificate.ts';
import { findExtension, readSubjectKeyIdentifier } from './extension-reader.ts';
import type { Signer } from './signer.ts';

export interface Issuer<Key extends Signer = Signer> {
  readonly key: Key;
  readonly certificate: Certificate;
  /** Our authorityKeyIdentifier: the certificate's subjectKeyIdentifier, computed if absent. */
  readonly keyId: Uint8Array;
}

/** Builds an issuer from its key and DER certificate. Throws X509Refusal or DerError. */
export function makeIssuer<Key extends Signer>(key: Key, certificateDer: Uint8Array): Issuer<Key> {
  const certificate = parseCertificate(certificateDer);
  return { key, certificate, keyId: subjectKeyId(certificate, key.publicKey.bits) };
}

/** See `Issuer.keyId`. Throws X509Refusal or DerError. */
export function subjectKeyId({ extensions }: Certificate, keyBits: Uint8Array): Uint8Array {
  const own = findExtension(extensions, 'subjectKeyIdentifier');
  return own === undefined ? keyIdOf(keyBits) : readSubjectKeyIdentifier(own.value);
}

/** RFC 7093 §2 method 1: the leftmost 160 bits of SHA-256 over the key bits. */
export function keyIdOf(keyBits: Uint8Array): Uint8Array {
  return new Uint8Array(hash('sha256', keyBits, 'buffer').subarray(0, 20));
}
