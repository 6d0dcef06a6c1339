// Creates CSRs (PKCS#10, RFC 2986) for a parent CA, and as an ACME client would.
// Invariant: csr.ts can read everything that `makeCsr` creates.

import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { contextTag, encode, integer, sequence, setOf } from '../der.ts';
import { subjectAltName } from './extensions.ts';
import type { CaKey } from './keys.ts';
import { encodeName } from './name.ts';
import { encodedOid } from './oids.ts';
import { withSignature } from './signer.ts';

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
  const subject = encodeName(commonName === undefined ? {} : { commonName });
  return signCsr(key, subject, names.length === 0 ? [] : [subjectAltName(names, 'not critical')]);
}

/** DER of a signed request for this DER subject and these extensions. */
export function signCsr(
  key: CsrContent['key'],
  subject: Uint8Array,
  extensions: readonly Uint8Array[],
): Uint8Array {
  const request = sequence(encodedOid('extensionRequest'), setOf(sequence(...extensions)));
  const info = sequence(
    integer(0),
    subject,
    key.publicKey.spki,
    encode(contextTag(0, 'constructed'), ...(extensions.length === 0 ? [] : [request])),
  );
  return withSignature(info, key, key.sign(info));
}
