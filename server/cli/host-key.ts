// What a command shows the server of its own host: that it can read the key of the CA.
// Invariant: the key is read and never sent.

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
    // The server says what to do, if it wants to know who asks.
    return undefined;
  }
  const key = readCaKey(pem);
  return key.ok ? hostProof(deriveSecret(key.value, HOST_LABEL), said, Date.now()) : undefined;
}
