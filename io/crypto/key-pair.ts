// New key pairs whose objects may be asked anything, in whatever moment.
// Node.js 20 can hang for good when a key that it has just generated tells of itself (as a JWK, or
// its details): collecting the finished generation takes the lock that the telling holds. So a key
// is written and read again at once, and nothing shares its lock.

import {
  createPrivateKey,
  createPublicKey,
  type ECKeyPairOptions,
  generateKeyPairSync,
  type KeyPairKeyObjectResult,
} from 'node:crypto';

export type KeyFamily = 'ec' | 'rsa' | 'ed25519' | 'ed448';

export interface KeyPairOptions {
  /** For `ec`. */
  readonly namedCurve?: string;
  /** For `rsa`. */
  readonly modulusLength?: number;
}

export function newKeyPair(
  family: KeyFamily,
  options: KeyPairOptions = {},
): KeyPairKeyObjectResult {
  // Node's types want one call for each family; what counts here is the same for all.
  const made = generateKeyPairSync(family as 'ec', {
    ...(options as { namedCurve: string }),
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'der' },
  } satisfies ECKeyPairOptions<'der', 'der'>);
  const privateKey = createPrivateKey({ key: made.privateKey, type: 'pkcs8', format: 'der' });
  return { privateKey, publicKey: createPublicKey(privateKey) };
}
