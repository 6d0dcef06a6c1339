// Protects a secret at rest the way a CA's key is protected: with a key that is kept in its token,
// or with the password of its key file.
// Invariant: a sealed secret opens with the settings of any configured CA, so changing the default
// CA does not lock it.

import { randomBytes } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { seal, unseal } from '../crypto/sealing.ts';
import { decryptWithPassword, encryptWithPassword } from '../pbes2.ts';
import { withKeyName } from './key-name.ts';
import { type KeyAccess, passwordFileOf, readPassword } from './password.ts';
import { tokenAt } from './token-key.ts';
import { isTokenUri } from './token-uri.ts';

/** The key settings of the configured CAs. */
export type KeySettings = readonly (KeyAccess & { readonly keyFile: string })[];
export type Protection = 'token' | 'password' | 'none';

/** The label of the token's data object, and the context of what is sealed with it. */
const LABEL = 'akamu sealing key';

/** By URI, so that a running server does not need the token to save its secret. */
const sealingKeys = new Map<string, Uint8Array | undefined>();

/** The strongest protection that any CA has. Throws an OperatorError. */
export function protectionOf(cas: KeySettings): Protection {
  if (sealingToken(cas) !== undefined) return 'token';
  return passwordFilesOf(cas).length > 0 ? 'password' : 'none';
}

/** The same settings for a host that may lack the tokens: only the passwords remain. */
export function withoutTokens(cas: KeySettings): KeySettings {
  return cas.map((ca) => ({ ...ca, keyFile: '' }));
}

/** Seals with `protectionOf(cas)`. Throws an OperatorError. */
export function sealSecret(content: Uint8Array, cas: KeySettings): Uint8Array {
  const token = sealingToken(cas);
  const [passwordFile] = passwordFilesOf(cas);
  if (token !== undefined) return seal(sealingKey(token, 'create')!, LABEL, content);
  return passwordFile === undefined
    ? content
    : encryptWithPassword(content, readPassword(passwordFile));
}

/** Undefined if no CA's settings yield content that `parse` accepts. Throws an OperatorError. */
export function unsealSecret<T>(
  sealed: Uint8Array,
  protection: Protection,
  cas: KeySettings,
  parse: (content: Uint8Array) => T | undefined,
): T | undefined {
  if (protection === 'none') return parse(sealed);
  for (const source of protection === 'token' ? tokensOf(cas) : passwordFilesOf(cas)) {
    const key = protection === 'token' ? sealingKey(source, 'read') : undefined;
    const content =
      protection === 'token'
        ? key && unseal(key, LABEL, sealed)
        : decryptWithPassword(sealed, readPassword(source));
    const parsed = content instanceof Uint8Array ? parse(content) : undefined;
    if (parsed !== undefined) return parsed;
  }
  return undefined;
}

/** The first token that can store the sealing key. */
function sealingToken(cas: KeySettings): string | undefined {
  return tokensOf(cas).find((uri) => sealingKey(uri, 'create') !== undefined);
}

function sealingKey(uri: string, mode: 'create' | 'read'): Uint8Array | undefined {
  if (sealingKeys.has(uri)) return sealingKeys.get(uri);
  const stored = withKeyName(uri, () => {
    const token = tokenAt(uri);
    if (mode === 'read') return token.callSync('readSecret', LABEL);
    return token.keepSecret(LABEL, toBase64Url(randomBytes(32)));
  });
  if (stored !== null) sealingKeys.set(uri, Buffer.from(stored, 'base64url'));
  else if (mode === 'create') sealingKeys.set(uri, undefined);
  return sealingKeys.get(uri);
}

function tokensOf(cas: KeySettings): readonly string[] {
  return cas.map(({ keyFile }) => keyFile).filter(isTokenUri);
}

function passwordFilesOf(cas: KeySettings): readonly string[] {
  return [...new Set(cas.flatMap((ca) => passwordFileOf(ca) ?? []))];
}
