// The KEM of the channel with the algorithms that go with it: ML-KEM-768, HKDF-SHA-256, AES-256 key
// wrap, AES-256-GCM (RFC 9936 §2.2.1, RFC 8619, RFC 3565, RFC 5084).
// Invariant: one suite is one fixed set of algorithms; nothing is negotiated.

import { type Kem, ML_KEM_768_OID, mlKem768 } from '../../pki/crypto/ml-kem.ts';

export interface KemSuite {
  readonly kem: Kem;
  readonly kemOid: string;
  readonly ciphertextBytes: number;
  /** Length of the key-encryption key, and of the content key as well. */
  readonly keyBytes: number;
  readonly wrapOid: string;
  readonly wrapCipher: 'id-aes128-wrap' | 'id-aes256-wrap';
  readonly contentOid: string;
  readonly contentCipher: 'aes-128-gcm' | 'aes-256-gcm';
}

export const ML_KEM_768: KemSuite = {
  kem: mlKem768,
  kemOid: ML_KEM_768_OID,
  ciphertextBytes: 1088,
  keyBytes: 32,
  wrapOid: '2.16.840.1.101.3.4.1.45',
  wrapCipher: 'id-aes256-wrap',
  contentOid: '2.16.840.1.101.3.4.1.46',
  contentCipher: 'aes-256-gcm',
};
