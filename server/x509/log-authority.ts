// The certificate of a CA that issues through its log (MTC, Representing Certification Authorities): a
// trust anchor, unsigned (RFC 9925), since its key signs nothing but subtrees and revocation lists.
// Invariant: it is a function of id, key and URL, so every node of a cluster has the same bytes,
// whenever it makes them.

import { FORMAT } from '../../core/issuance-log/format.ts';
import { encodeTrustAnchorId, readTrustAnchorId } from '../../core/issuance-log/trust-anchor.ts';
import type { Reading } from '../../core/lib/json.ts';
import { bitString, characterString, integer, sequence, setOf, TAG } from '../../io/crypto/der.ts';
import {
  childrenOf,
  readDer,
  readSequence,
  textOf,
  unsignedOf,
} from '../../io/crypto/der-reader.ts';
import { encodeTbs, parseCertificate } from './certificate.ts';
import { findExtension } from './extension-reader.ts';
import { basicConstraintsCa, extension, keyUsage, subjectKeyIdentifier } from './extensions.ts';
import { encodedOid, OID } from './oids.ts';
import { type PublicKey, readPublicKey } from './public-key.ts';
import { attempt, demand, refuse } from './refusal.ts';
import { signatureAlgorithmOf } from './signature-algorithm.ts';

export interface LogAuthority {
  /** Its trust anchor id, and that of its cosigner. */
  readonly id: string;
  readonly publicKey: PublicKey;
  /** Where its logs are, without a slash at the end; undefined if it does not say. */
  readonly url: string | undefined;
  /** The first and the last serial number that it may give. */
  readonly serials: readonly [first: bigint, last: bigint];
}

/** There is one log; a certificate of another would have a greater serial number. */
const LOG = 1n;
export const FIRST_SERIAL: bigint = LOG << 48n;
const LAST_SERIAL: bigint = ((LOG + 1n) << 48n) - 1n;
/** Earlier than any log of this kind; and no end that anybody knows (RFC 5280 §4.1.2.5). */
const VALIDITY = {
  notBeforeMs: Date.UTC(2025, 0, 1),
  notAfterMs: Date.UTC(9999, 11, 31, 23, 59, 59),
} as const;
const UNSIGNED = sequence(encodedOid('unsigned'));

/** DER. `url`: the base of the log's addresses. */
export function logAuthorityCertificate(id: string, publicKey: PublicKey, url: string): Uint8Array {
  const name = authorityName(id);
  const plan = {
    ...VALIDITY,
    serial: Uint8Array.of(1),
    // Some programs know a trust anchor by that (RFC 9925 §3.2).
    issuer: name,
    subject: name,
    spki: publicKey.spki,
    extensions: [
      keyUsage(['digitalSignature', 'keyCertSign', 'crlSign']),
      basicConstraintsCa(0),
      subjectKeyIdentifier(encodeTrustAnchorId(id)),
      extension('mtcAuthority', 'critical', authorityValue(publicKey)),
      extension('mtcPrefixUrl', 'not critical', characterString(TAG.ia5String, url)),
    ],
  };
  return sequence(encodeTbs(plan, UNSIGNED), UNSIGNED, bitString(new Uint8Array(0)));
}

/** MTC, CA Identifiers: one attribute, a UTF8String until the attribute has its final number. */
export function authorityName(id: string): Uint8Array {
  const value = characterString(TAG.utf8String, id);
  return sequence(setOf(sequence(encodedOid('trustAnchorId'), value)));
}

/** Reads such a certificate. Reasons complete "…: ". */
export function readLogAuthority(der: Uint8Array): Reading<LogAuthority> {
  return attempt('the certificate', () => {
    const { subject, spki, extensions } = parseCertificate(der);
    const authority = findExtension(extensions, 'mtcAuthority');
    if (authority === undefined) {
      refuse('it is not an issuance log certificate; download that from /ca/log/anchor');
    }
    const publicKey = demand(readPublicKey(spki));
    if (publicKey.kind !== 'ml-dsa-44') refuse("an issuance log's key must be ML-DSA-44");
    const url = findExtension(extensions, 'mtcPrefixUrl');
    return {
      id: authorityIn(subject),
      publicKey,
      url: url && textOf(readDer(url.value, TAG.ia5String, 'the URL')),
      serials: readAuthorityValue(authority.value),
    };
  });
}

/** The trust anchor id that a name is. Throws Refusal or DerError. */
export function authorityIn(name: Uint8Array): string {
  const expected = childrenOf(readDer(name, TAG.sequence, 'the subject'), 'the subject')[0];
  const attribute = expected && childrenOf(expected, 'the subject')[0];
  const value = attribute && childrenOf(attribute, 'the subject')[1];
  const id = readTrustAnchorId((value && textOf(value)) ?? '');
  // Whatever else a name may have in it, this is how the draft writes it.
  if (id === undefined || Buffer.compare(authorityName(id), name) !== 0) {
    return refuse('its subject is not a trust anchor ID');
  }
  return id;
}

function authorityValue({ kind }: PublicKey): Uint8Array {
  return sequence(
    sequence(encodedOid('sha256')),
    signatureAlgorithmOf(kind).der,
    integer(FIRST_SERIAL),
    integer(LAST_SERIAL),
  );
}

function readAuthorityValue(value: Uint8Array): LogAuthority['serials'] {
  const what = 'the Merkle Tree CA extension';
  const fields = readSequence(value, what);
  const hash = fields.next(TAG.sequence, 'the hash');
  const algorithm = fields.next(TAG.sequence, 'the signature algorithm').bytes;
  const serials = ['the first serial number', 'the last serial number'].map((name) => {
    const magnitude = unsignedOf(fields.next(TAG.integer, name), name);
    if (magnitude.length > 8) refuse(`${name} has more than 64 bits`);
    return BigInt(`0x${Buffer.from(magnitude).toString('hex')}`);
  });
  fields.end();
  if (childrenOf(hash, 'the hash')[0]?.bytes.join() !== encodedOid('sha256').join()) {
    refuse(`its log does not use SHA-256 (${OID.sha256}, ${FORMAT.hashBytes} bytes)`);
  }
  if (Buffer.compare(algorithm, signatureAlgorithmOf('ml-dsa-44').der) !== 0) {
    refuse('its log is not signed with ML-DSA-44');
  }
  return [serials[0]!, serials[1]!];
}
