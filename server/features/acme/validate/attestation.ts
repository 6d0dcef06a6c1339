// What the attestation formats have in common: what they are given, and what they prove.
// Invariant: types alone.

import type { KeyObject } from 'node:crypto';
import type { AttestationQuestion } from '../../../../core/lib/attestation.ts';
import type { CborMap } from './cbor-reader.ts';

export interface Statement extends Pick<AttestationQuestion, 'token' | 'keyAuthorization'> {
  /** `attStmt` of the attestation object. */
  readonly statement: CborMap;
}

export interface Proof {
  /** The key that the device vouches for. */
  readonly publicKey: KeyObject;
  /** What it is called, besides the names in the subjectAltName of its certificate. */
  readonly serials: readonly string[];
}
