// Builds OCSP responses (RFC 6960 §4.2), identifying the responder by key as in RFC 5019.
// Invariant: the signed data depends only on the content, so a deterministic signer gives a
// deterministic response.

import { hash } from 'node:crypto';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import {
  bitString,
  contextTag,
  encode,
  explicit,
  generalizedTime,
  octetString,
  sequence,
  TAG,
} from '../der.ts';
import { extension } from './extensions.ts';
import { encodedOid } from './oids.ts';
import type { PublicKey } from './public-key.ts';

/** The OCSPResponseStatus values of error responses (§4.2.1). */
const FAILURES = { malformedRequest: 1, internalError: 2, tryLater: 3, unauthorized: 6 } as const;
export type OcspFailure = keyof typeof FAILURES;

export type CertStatus =
  | 'good'
  | 'unknown'
  /** `reason`: a value of REVOCATION_REASONS. */
  | { readonly atMs: number; readonly reason: number };

/** A certificate's status, the time from which it applies, and when the certificate expires. */
export interface Standing {
  readonly status: CertStatus;
  readonly sinceMs: number;
  readonly expiresMs: number;
}

export interface SingleResponse {
  /** The CertID from the request. */
  readonly certId: Uint8Array;
  readonly status: CertStatus;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
}

export interface OcspContent {
  readonly responses: readonly SingleResponse[];
  readonly producedAtMs: number;
  /** The value of the extension in the request. */
  readonly nonce?: Uint8Array | undefined;
}

/** Signs a CA's OCSP responses. */
export interface OcspSigner {
  readonly publicKey: PublicKey;
  readonly signatureAlgorithm: Uint8Array;
  readonly sign: (message: Uint8Array) => Promise<Uint8Array>;
  /** Its certificate, DER; undefined when it is the CA itself. */
  readonly certificate: Uint8Array | undefined;
}

/** An unsigned error response. */
export function ocspFailure(failure: OcspFailure): Uint8Array {
  return sequence(encode(TAG.enumerated, Uint8Array.of(FAILURES[failure])));
}

/** A signed response, as DER. */
export async function buildOcspResponse(
  content: OcspContent,
  signer: OcspSigner,
): Promise<Uint8Array> {
  const { responses, producedAtMs, nonce } = content;
  const tbs = sequence(
    // KeyHash is SHA-1 by definition (§4.2.1).
    explicit(2, octetString(hash('sha1', signer.publicKey.bits, 'buffer'))),
    generalizedTime(producedAtMs),
    sequence(...responses.map(single)),
    ...(nonce === undefined
      ? []
      : [explicit(1, sequence(extension('ocspNonce', 'not critical', nonce)))]),
  );
  const basic = sequence(
    tbs,
    signer.signatureAlgorithm,
    bitString(await signer.sign(tbs)),
    ...(signer.certificate === undefined ? [] : [explicit(0, sequence(signer.certificate))]),
  );
  const successful = encode(TAG.enumerated, Uint8Array.of(0));
  return sequence(successful, explicit(0, sequence(encodedOid('ocspBasic'), octetString(basic))));
}

function single({ certId, status, thisUpdateMs, nextUpdateMs }: SingleResponse): Uint8Array {
  return sequence(
    certId,
    statusOf(status),
    generalizedTime(thisUpdateMs),
    explicit(0, generalizedTime(nextUpdateMs)),
  );
}

/** good [0] and unknown [2] are IMPLICIT NULL, revoked [1] an IMPLICIT RevokedInfo. */
function statusOf(status: CertStatus): Uint8Array {
  if (status === 'good') return encode(contextTag(0, 'primitive'));
  if (status === 'unknown') return encode(contextTag(2, 'primitive'));
  const { atMs, reason } = status;
  const isGiven = reason !== REVOCATION_REASONS.unspecified;
  const code = encode(TAG.enumerated, Uint8Array.of(reason));
  const given = isGiven ? [explicit(0, code)] : [];
  return encode(contextTag(1, 'constructed'), generalizedTime(atMs), ...given);
}
