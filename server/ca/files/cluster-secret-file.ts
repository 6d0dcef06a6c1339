// The file that keeps the cluster secret (io/peer/identity/cluster-secret.ts): one PEM block, stored with
// the CA's other PEM files so that it is copied along with them. It also names the CA that it was
// saved for, so that a file left over from a deleted CA can be recognized.
// Invariant: the file is replaced atomically, and only its owner can read a new one. It is protected
// like the CA keys: by their token or their password.

import { existsSync } from 'node:fs';
import { fromUtf8, toUtf8 } from '../../../core/lib/bytes.ts';
import { type Explanation, withPrefix } from '../../../core/lib/explanation.ts';
import {
  dropPending,
  readIfPresent,
  settle,
  writePending,
} from '../../../io/files/durable-files.ts';
import { readTextFile } from '../../../io/files/operator-file.ts';
import { replaceFiles } from '../../../io/files/replace.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import {
  type KeySettings,
  type Protection,
  protectionOf,
  sealSecret,
  unsealSecret,
  withoutTokens,
} from '../../../io/pki/signer/sealed-secret.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { CaError } from '../config.ts';

export interface SavedSecret {
  readonly secret: ClusterSecret;
  /** The key IDs of the CAs that it was used with (database-match.ts). */
  readonly caKeyIds: readonly string[];
}

const LABELS: { readonly [protection in Protection]: string } = {
  none: 'AKAMU CLUSTER SECRET',
  password: 'ENCRYPTED AKAMU CLUSTER SECRET',
  token: 'SEALED AKAMU CLUSTER SECRET',
};
const FAILURES: { readonly [protection in Protection]: Explanation } = {
  none: {
    problem: 'is damaged or is not a cluster secret',
    fix: 'copy it from another node, or restore it from a backup',
  },
  password: {
    problem: 'cannot be decrypted',
    fix:
      'set key_password_file to the password that it was encrypted with, or, if the keys ' +
      'have a newer one, put the old one in a file and run',
    command: 'akamu ca encrypt --old-password-file FILE',
  },
  token: {
    problem: 'was sealed by a PKCS#11 token that no key_file names',
    fix: 'restore it from a backup, or join with an invitation',
  },
};

/** The secret that a cluster starts with, if this is its default CA's key. */
export function firstSecret(key: Signer): ClusterSecret {
  return ClusterSecret.of(key.seed());
}

/** Undefined if the file does not exist. Throws an OperatorError if it is unusable. */
export function readSecretFile(
  file: string,
  cas: KeySettings = [],
): (SavedSecret & { readonly protection: Protection }) | undefined {
  return existsSync(file) ? parseSecret(file, secretBlock(readTextFile(file)), cas) : undefined;
}

/** Throws an OperatorError that names `file`. */
export function parseSecret(
  file: string,
  { protection, der }: ReturnType<typeof secretBlock>,
  cas: KeySettings,
): SavedSecret & { readonly protection: Protection } {
  const saved = unsealSecret(der, protection, cas, decode);
  if (saved !== undefined) return { ...saved, protection };
  throw new CaError(withPrefix(`${file} `, FAILURES[protection]));
}

/** Undefined if the file does not exist. Needs no token or password. */
export function secretFileProtection(file: string): Protection | undefined {
  return existsSync(file) ? secretBlock(readTextFile(file)).protection : undefined;
}

/** The file's content for a backup or an invitation, which must open without this node's token. */
export function portableSecretFile(file: string, cas: KeySettings): string | undefined {
  const isSealed = secretFileProtection(file) === 'token';
  return isSealed ? encode(readSecretFile(file, cas)!, withoutTokens(cas)) : readIfPresent(file);
}

/** The content of a secret file, encrypted if it is plain and a password is configured. */
export function encryptedSecretText(text: string, cas: KeySettings): string {
  const plain = fromPem(text).find(({ label }) => label === LABELS.none);
  const saved = plain && decode(plain.der);
  return saved === undefined ? text : encode(saved, withoutTokens(cas));
}

export function writeSecretFile(file: string, saved: SavedSecret, cas: KeySettings = []): void {
  const content = encode(saved, cas);
  if (existsSync(file)) {
    replaceFiles({ path: file, content, mayTakeOver: true });
    return;
  }
  dropPending(file);
  writePending({ path: file, content, mode: 0o600 });
  settle(file);
}

export function secretBlock(text: string): {
  readonly protection: Protection;
  readonly der: Uint8Array;
} {
  for (const { label, der } of fromPem(text)) {
    const protection = (Object.keys(LABELS) as Protection[]).find((each) => LABELS[each] === label);
    if (protection !== undefined) return { protection, der };
  }
  return { protection: 'none', der: new Uint8Array() };
}

function encode({ secret, caKeyIds }: SavedSecret, cas: KeySettings): string {
  const content = toUtf8(JSON.stringify({ seeds: secret.encode(), caKeyIds }));
  return toPem(LABELS[protectionOf(cas)], sealSecret(content, cas));
}

function decode(bytes: Uint8Array): SavedSecret | undefined {
  try {
    const { seeds, caKeyIds } = JSON.parse(fromUtf8(bytes) ?? '');
    const secret = ClusterSecret.decode(seeds);
    return secret && Array.isArray(caKeyIds) ? { secret, caKeyIds } : undefined;
  } catch {
    return undefined;
  }
}
