// Authenticates a command to the local server by proving that it can read the CA key.
// Invariant: the key is read but never sent.

import type { Config } from '../../io/config/index.ts';
import { readPrivateKey } from '../../io/files/credentials.ts';
import { HOST_LABEL, hostProof } from '../admin/host-proof.ts';
import { deriveSecret, readCaKey } from '../x509/keys.ts';

/** An Authorization header for a request; undefined where this user cannot read the key. */
export function proofFor(
  { ca }: Config,
  said: { readonly method: string; readonly target: string; readonly body: string },
): string | undefined {
  let pem: string;
  try {
    pem = readPrivateKey(ca.find(({ isDefault }) => isDefault)!.keyFile);
  } catch {
    // If the server requires authentication, its response says what to do.
    return undefined;
  }
  const key = readCaKey(pem);
  return key.ok ? hostProof(deriveSecret(key.value, HOST_LABEL), said, Date.now()) : undefined;
}
