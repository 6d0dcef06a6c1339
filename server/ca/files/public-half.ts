// Stands in for a private key that is out of reach, or that the caller has no need to open.

import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { KeyType } from '../../../io/pki/x509/key-type.ts';
import { keyTypeOf, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { type Signer, SignerUnavailable, verifierOf } from '../../../io/pki/x509/signer.ts';

/** A signer that only verifies; undefined if the key's type is not supported. */
export function publicHalf({ spki }: Certificate): Signer | undefined {
  const key = readPublicKey(spki);
  if (!key.ok) return undefined;
  const sign = (): never => {
    throw new SignerUnavailable('a preview cannot sign');
  };
  const verifier = verifierOf(keyTypeOf(key.value) as KeyType, key.value);
  return { ...verifier, sign, signAsync: sign, seed: () => new Uint8Array(32) };
}
