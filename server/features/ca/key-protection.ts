// Finds out whether the cluster secret is easier to get than a CA's encrypted key. A copy of that key
// in the database is sealed under the secret, which all CAs share.

import { existsSync } from 'node:fs';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { readAnyPrivateKey } from '../../../io/pki/credentials.ts';
import { passwordFileOf, readPassword } from '../../../io/pki/signer/password.ts';
import { protectionOf } from '../../../io/pki/signer/sealed-secret.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { AuthorityConfig } from '../../ca/config.ts';
import { firstSecret } from '../../ca/files/cluster-secret-file.ts';
import { openKey } from '../../ca/files/read.ts';

type Ca = Pick<AuthorityConfig, 'id' | 'keyFile' | 'keyPasswordFile'>;

export interface WeakerProtection {
  /** True if the copy would open with no password at all. */
  readonly isPlain: boolean;
  readonly message: string;
  readonly fix: string;
}

/** Why a sealed key of the CA `id` would open without that CA's password; undefined if it would not. */
export function weakerProtection(
  cas: readonly Ca[],
  id: string,
  secret: ClusterSecret,
): WeakerProtection | undefined {
  const password = passwordOf(cas.find((ca) => ca.id === id)!);
  if (password === undefined) return undefined;
  const opensWith = `a key of CA ${id} in the database can be decrypted with`;
  const others = cas.filter((ca) => ca.id !== id);
  const plain = others.find((ca) => hasPlainKey(ca) && isSource(ca, secret));
  if (plain !== undefined) {
    return {
      isPlain: true,
      message: `${opensWith} the unencrypted key of CA ${plain.id}`,
      fix: 'encrypt that key with the same password, or run: akamu cluster rekey',
    };
  }
  // The secret's file is encrypted with the first password.
  const first = protectionOf(cas) === 'password' ? cas.find(passwordFileOf) : undefined;
  const other = others.find((ca) => {
    return passwordOf(ca) !== password && (ca === first || isSource(ca, secret));
  });
  return (
    other && {
      isPlain: false,
      message: `${opensWith} the password of CA ${other.id}`,
      fix: 'use one password for both',
    }
  );
}

/** Until its first rotation, the secret can be derived from one CA's key file. */
function isSource({ id, keyFile, keyPasswordFile }: Ca, secret: ClusterSecret): boolean {
  if (secret.generation > 0 || isTokenUri(keyFile)) return false;
  const key = openKey('key_file', keyFile, { id, keyPasswordFile });
  return key !== undefined && firstSecret(key).fingerprint === secret.fingerprint;
}

function hasPlainKey({ keyFile }: Ca): boolean {
  return existsSync(keyFile) && !readAnyPrivateKey(keyFile).isEncrypted;
}

function passwordOf(ca: Ca): string | undefined {
  const file = passwordFileOf(ca);
  return file && readPassword(file);
}
