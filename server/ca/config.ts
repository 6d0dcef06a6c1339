// The configuration of one CA, and the error type for problems with its files.
// Invariant: every CaError names the file and the fix.

import { dirname, join } from 'node:path';
import { OperatorError } from '../../io/operator-error.ts';
import type { KeyAccess } from '../../io/pki/signer/password.ts';
import { keyFolder } from '../../io/pki/signer/token-uri.ts';
import type { CaKeyType } from '../../io/pki/x509/keys.ts';
import type { NameParts } from '../../io/pki/x509/name.ts';
import type { Addresses } from './leaves/leaf-policy.ts';

/** An absent URL is left out of certificates. */
export interface CaAddresses extends Addresses {
  /** The root's CRL and certificate. */
  readonly rootCrlUrl?: string;
  readonly rootUrl?: string;
  /** For a successor: its parent's certificate. */
  readonly parentUrl?: string;
}

/** One `[[ca]]` entry, with the name and the URLs that follow from the rest of the config file. */
export interface AuthorityConfig extends KeyAccess, NameParts, CaAddresses {
  readonly id: string;
  /** Set by the loader, if `id` was edited. */
  readonly formerIds?: readonly string[];
  readonly existing?: boolean | undefined;
  /** The issuing key: a file or a PKCS#11 URI. */
  readonly keyFile: string;
  /** Later keys that operators put on each node. */
  readonly nextKeyFiles?: readonly string[];
  /** PEM of the issuing certificate, followed by its chain. */
  readonly certFile: string;
  /** Default: `root-key.pem` beside `keyFile`. Read only to sign a new issuing certificate. */
  readonly rootKeyFile?: string;
  /** Default: `root.pem` beside `certFile`. */
  readonly rootCertFile?: string;
  /** For generated keys; an existing key may be of any supported type. */
  readonly keyType: CaKeyType;
  readonly validityDays: number;
  readonly caValidityYears: number;
  readonly commonName: string;
  /** For a new CA: the only domains and networks that it may certify. */
  readonly nameConstraints?: readonly string[];
  /** The URLs of a successor CA (history/key-history.ts), by its id. */
  readonly successorAddresses?: (id: string) => CaAddresses;
}

export interface CaPaths extends KeyAccess {
  readonly key: string;
  readonly cert: string;
  readonly rootKey: string;
  readonly rootCert: string;
}

/** The CA cannot be opened; the message is for the operator. */
export class CaError extends OperatorError {
  override readonly name = 'CaError';
}

export function caPaths(
  config: Pick<AuthorityConfig, 'keyFile' | 'certFile' | 'rootKeyFile' | 'rootCertFile'> &
    KeyAccess,
): CaPaths {
  return {
    id: config.id,
    key: config.keyFile,
    cert: config.certFile,
    rootKey: config.rootKeyFile ?? join(keyFolder(config), 'root-key.pem'),
    rootCert: config.rootCertFile ?? rootBeside(config.certFile),
    keyPasswordFile: config.keyPasswordFile,
    requireEncryptedKey: config.requireEncryptedKey,
  };
}

/** The default path of the root certificate. */
export function rootBeside(certFile: string): string {
  return join(dirname(certFile), 'root.pem');
}
