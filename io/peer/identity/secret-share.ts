// Encrypts the cluster secret to one node: ML-KEM-768, then AES-256-GCM under the shared key.
// Layout: KEM ciphertext, sealed secret, in base64url.
// Invariant: opening a share takes that node's KEM key. An earlier cluster secret does not help.

import {
  concatBytes,
  fromBase64Url,
  fromUtf8,
  toBase64Url,
  toUtf8,
} from '../../../core/lib/bytes.ts';
import { parseJson } from '../../../core/lib/json.ts';
import { mlKem768 } from '../../pki/crypto/ml-kem.ts';
import { seal, unsealAny } from '../../pki/crypto/sealing.ts';
import { ClusterSecret } from './cluster-secret.ts';
import { ML_KEM_768 } from './kem.ts';
import type { NodeKeys } from './node-keys.ts';

export function sealShare(
  secret: ClusterSecret,
  { node, kem }: { readonly node: string; readonly kem: string },
): string {
  const { cipherText, sharedSecret } = mlKem768.encapsulate(fromBase64Url(kem)!);
  const sealed = seal(sharedSecret, contextOf(node), toUtf8(JSON.stringify(secret.encode())));
  return toBase64Url(concatBytes(cipherText, sealed));
}

/** Undefined if the share is malformed, or is for neither of this node's KEM keys. */
export function openShare(
  { kemSeeds, descriptor }: NodeKeys,
  share: string,
): ClusterSecret | undefined {
  const bytes = fromBase64Url(share);
  const { ciphertextBytes } = ML_KEM_768;
  if (bytes === undefined || bytes.length <= ciphertextBytes) return undefined;
  const keys = kemSeeds.map((seed) => {
    return mlKem768.decapsulate(bytes.slice(0, ciphertextBytes), mlKem768.keygen(seed).secretKey);
  });
  const content = unsealAny(keys, contextOf(descriptor.node), bytes.subarray(ciphertextBytes));
  return content && ClusterSecret.decode(parseJson(fromUtf8(content) ?? ''));
}

function contextOf(node: string): string {
  return `secret-share/${node}`;
}
