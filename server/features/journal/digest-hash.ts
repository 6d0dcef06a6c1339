// Finds the hash of a database's digest before the CAs open, so that a replay can keep that digest.
// Invariant: it changes no file, and never logs in to a token, which counts wrong PINs.

import { hash } from 'node:crypto';
import { type KeyedHash, keyedHash } from '../../../core/crdt/digest.ts';
import { withoutTokens } from '../../../io/pki/signer/sealed-secret.ts';
import type { Store } from '../../../io/store/store.ts';
import { readSecretFile } from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { SECRET_FINGERPRINT } from '../cluster/node-secret.ts';
import { digestKey } from '../cluster/options.ts';

/** Undefined unless the cluster secret's file has the secret that the database was used with. */
export async function findDigestHash(
  config: Config,
  store: Pick<Store, 'meta'>,
): Promise<KeyedHash | undefined> {
  const fingerprint = (await store.meta()).get(SECRET_FINGERPRINT);
  if (fingerprint === undefined) return undefined;
  try {
    const saved = readSecretFile(clusterSecretFile(config), withoutTokens(config.ca));
    if (!saved?.secret.includes(fingerprint)) return undefined;
    return keyedHash(digestKey(saved.secret), (text) => hash('sha256', text, 'buffer'));
  } catch {
    // `openSecret` reports a file that is unusable.
    return undefined;
  }
}
