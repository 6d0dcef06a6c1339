// What is asked about an attestation, with which a device vouches for itself and a key
// (draft-ietf-acme-device-attest-09 §5), and what comes of it. Invariant: the answer is a function of
// the question, clock and trust anchors included.

import type { DeviceName } from './device.ts';

/** Formats of WebAuthn attestation objects: of Apple, of smallstep for YubiKeys and others, of TPMs. */
export const ATTESTATION_FORMATS = ['apple', 'step', 'tpm'] as const;
export type AttestationFormat = (typeof ATTESTATION_FORMATS)[number];

/** By format: certificates in padded base64 of DER. A format that is absent is refused. */
export type AttestationRoots = {
  readonly [format in AttestationFormat]?: readonly string[];
};

/** What the operator decided about devices. */
export interface AttestationPolicy {
  readonly roots: AttestationRoots;
  /** Serial numbers, or whole values, that can be ordered; absent: any. */
  readonly devices?: ReadonlySet<string>;
}

export interface AttestationQuestion {
  /** The attestation object, in CBOR. */
  readonly object: Uint8Array;
  readonly identifier: DeviceName;
  readonly token: string;
  /** `token || '.' || thumbprint` (RFC 8555 §8.1). */
  readonly keyAuthorization: string;
  readonly roots: AttestationRoots;
  readonly nowMs: number;
}

export interface AttestedKey {
  readonly format: AttestationFormat;
  /** As `CsrFacts.spkiHash`: only a request with this key gets the certificate. */
  readonly spkiHash: string;
}
