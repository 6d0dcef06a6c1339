// Opens and creates a CA's keys from their setting: a key file, or a PKCS#11 URI.
// Invariant: a URI is never treated as a path, and an unreachable token never as a missing key.

import { FileError } from '../../files/operator-file.ts';
import { type CaKeyType, generateCaKey, type RandomBytes } from '../x509/keys.ts';
import type { Signer } from '../x509/signer.ts';
import { keyFileText, loadKeyFile } from './key-file.ts';
import { withKeyName } from './key-name.ts';
import type { KeyAccess } from './password.ts';
import { generateTokenKey, openTokenKey } from './token-key.ts';
import { isTokenUri } from './token-uri.ts';

export interface NewKey {
  readonly key: Signer;
  /** What the caller must write to the key file; undefined for a key in a token. */
  readonly content: string | undefined;
}

/** Undefined if there is no such key. Throws an OperatorError that starts with the location. */
export function openSigner(location: string, access: KeyAccess): Signer | undefined {
  if (isTokenUri(location)) return withKeyName(location, () => openTokenKey(location));
  try {
    return loadKeyFile(location, access);
  } catch (error) {
    if (error instanceof FileError && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Generates a key: in the token, or in memory for a key file. Throws an OperatorError. */
export function createSigner(
  location: string,
  type: CaKeyType,
  access: KeyAccess,
  random: RandomBytes,
): NewKey {
  if (isTokenUri(location)) {
    return {
      key: withKeyName(location, () => generateTokenKey(location, type)),
      content: undefined,
    };
  }
  const key = generateCaKey(type, random);
  return { key, content: keyFileText(key, access) };
}
