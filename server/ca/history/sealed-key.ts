// Encrypts an intermediate's private key for the database, under the cluster secret.
// Invariant: a key that was sealed after a rotation cannot be opened with anything from before it.

import { hash } from 'node:crypto';
import { equalBytes, fromBase64Url, toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { seal, unsealAny } from '../../../io/pki/crypto/sealing.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { type CaKey, readCaKey } from '../../../io/pki/x509/keys.ts';

export function sealKey(secret: ClusterSecret, key: CaKey): string {
  const context = contextOf(key.publicKey.spki);
  return toBase64Url(seal(secret.key('issuing keys'), context, toUtf8(key.toPem())));
}

/** The key of this certificate; undefined if the secret does not open it. */
export function unsealKey(
  secret: ClusterSecret,
  { spki }: Pick<Certificate, 'spki'>,
  sealed: string,
): CaKey | undefined {
  const bytes = fromBase64Url(sealed);
  const pem = bytes && unsealAny(secret.keys('issuing keys'), contextOf(spki), bytes);
  const key = pem && readCaKey(Buffer.from(pem).toString('utf8'));
  return key?.ok && equalBytes(key.value.publicKey.spki, spki) ? key.value : undefined;
}

/** False only if `sealed` is this key, sealed since the secret's last rotation. */
export function predatesRotation(
  secret: ClusterSecret,
  { publicKey }: Pick<CaKey, 'publicKey'>,
  sealed: string,
): boolean {
  const current = [secret.key('issuing keys')];
  const bytes = fromBase64Url(sealed);
  return !bytes || unsealAny(current, contextOf(publicKey.spki), bytes) === undefined;
}

function contextOf(spki: Uint8Array): string {
  return `ca-file/${hash('sha256', spki, 'base64url')}`;
}
