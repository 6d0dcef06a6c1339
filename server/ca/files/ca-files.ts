// The types that describe a CA's files, for the code that creates, opens and changes them.

import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../io/pki/x509/crl.ts';
import type { RevocationList } from '../../../io/pki/x509/crl-reader.ts';
import type { Issuer } from '../../../io/pki/x509/issuer.ts';
import type { RandomBytes } from '../../../io/pki/x509/keys.ts';
import type { Chain } from '../chain/chain.ts';

/** Injected dependencies, such as time and randomness. */
export interface CaContext {
  /** Unix milliseconds. */
  readonly nowMs: number;
  readonly random: RandomBytes;
}

/** An intermediate certificate, and its sealed key unless that is in a token. */
export type KeyCopy = Pick<LaterFile, 'pem' | 'key'>;

/** What the other nodes need to know once a CA's files have been replaced. */
export interface Replacement {
  readonly first: KeyCopy;
  /** Undefined if they have the new certificate already. */
  readonly next: KeyCopy | undefined;
}

/** A certificate signed after the CA's files were created, as `CaFile` stores it. */
export interface LaterFile {
  /** The ID that it is stored under, which may be a former one. Default: the CA's ID. */
  readonly ca?: string;
  readonly atMs: number;
  readonly pem: string;
  readonly key?: string;
}

/** A CRL entry, and the certificate in the current chain whose key it revokes. */
export interface Revocation extends RevokedEntry {
  readonly certificate: Certificate;
}

/** An issuer and its known parent certificates, nearest first. */
export interface CaFiles {
  readonly issuer: Issuer;
  readonly parents: readonly Certificate[];
  readonly alternate?: Chain['alternate'];
  /** What nodes serve instead, once the default chain has expired and the alternate has not. */
  readonly fallback?: CaFiles | undefined;
  /** The CRLs in `cert_file` and the root certificate file, as DER. They are not verified. */
  readonly crls?: readonly Uint8Array[];
  /** The root's CRL (see `rootCrlSigner`). */
  readonly rootList?: RevocationList | undefined;
  /** All that this root has revoked, which may be more than `rootList` has. */
  readonly rootRevoked?: readonly RevokedEntry[];
  readonly revokedCas?: readonly RevokedEntry[];
  /** Set if this key was revoked. */
  readonly revocation?: Revocation;
  /** Reasons why clients may reject issued certificates. */
  readonly warnings?: Chain['warnings'];
}
