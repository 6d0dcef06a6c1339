// Creates CSRs (PKCS#10, RFC 2986) as a client would, for the load generator and the tests.
// Invariant: csr.ts can read everything created here.

import type { Identifier } from '../../core/contract/identifier.ts';
import { bitString, contextTag, encode, integer, sequence, setOf } from '../../io/crypto/der.ts';
import { subjectAltName } from './extensions.ts';
import type { CaKey } from './keys.ts';
import { encodeName } from './name.ts';
import { encodedOid } from './oids.ts';

export interface CsrContent {
  /** Any signing key, such as a CaKey. */
  readonly key: Pick<CaKey, 'publicKey' | 'signatureAlgorithm' | 'sign'>;
  /** If empty, the CSR has no subjectAltName. */
  readonly names: readonly Identifier[];
  readonly commonName?: string;
}

/** DER of a signed request. */
export function makeCsr(content: CsrContent): Uint8Array {
  const { key, names, commonName } = content;
  const extensions = setOf(sequence(subjectAltName(names, 'not critical')));
  const request = sequence(encodedOid('extensionRequest'), extensions);
  const info = sequence(
    integer(0),
    encodeName(commonName === undefined ? {} : { commonName }),
    key.publicKey.spki,
    encode(contextTag(0, 'constructed'), ...(names.length === 0 ? [] : [request])),
  );
  return sequence(info, key.signatureAlgorithm, bitString(key.sign(info)));
}
