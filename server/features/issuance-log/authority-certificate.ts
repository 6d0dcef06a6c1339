// The certificate of a Merkle Tree CA (MTC, Representing Certification Authorities). It is an
// unsigned trust anchor (RFC 9925), because its key signs only subtrees and CRLs.
// Invariant: it depends only on the id, key and URL, so every node generates the same bytes at any
// time.

import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import {
  encodeTrustAnchorId,
  readTrustAnchorId,
} from '../../../core/features/issuance-log/trust-anchor.ts';
import type { Reading } from '../../../core/lib/json.ts';
import { bitString, characterString, integer, sequence, setOf, TAG } from '../../../io/pki/der.ts';
import {
  readChildren,
  readDer,
  readSequence,
  readString,
  readUnsigned,
} from '../../../io/pki/der-reader.ts';
import { encodeTbs, NO_EXPIRY_MS, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { findExtension } from '../../../io/pki/x509/extension-reader.ts';
import {
  basicConstraintsCa,
  extension,
  keyUsage,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { encodedOid, OID } from '../../../io/pki/x509/oids.ts';
import { type PublicKey, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt, refuse, unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { signatureAlgorithmOf } from '../../../io/pki/x509/signature-algorithm.ts';
import { MTC_OID } from './entry.ts';

export interface LogAuthority {
  /** Its trust anchor id, which is also its cosigner's. */
  readonly id: string;
  readonly publicKey: PublicKey;
  /** The base URL of its logs, without a trailing slash; undefined if not stated. */
  readonly url: string | undefined;
  /** The range of serial numbers that it may assign. */
  readonly serials: readonly [first: bigint, last: bigint];
}

/** There is only one log. Certificates from a later one would have higher serial numbers. */
const LOG = 1n;
export const FIRST_SERIAL: bigint = LOG << 48n;
const LAST_SERIAL: bigint = ((LOG + 1n) << 48n) - 1n;
/** Starts before any such log existed, and has no well-defined expiry (RFC 5280 §4.1.2.5). */
const VALIDITY = {
  notBeforeMs: Date.UTC(2025, 0, 1),
  notAfterMs: NO_EXPIRY_MS,
} as const;
const UNSIGNED = sequence(encodedOid(MTC_OID.unsigned));

/** Returns DER. `url` is the log's base URL. */
export function logAuthorityCertificate(id: string, publicKey: PublicKey, url: string): Uint8Array {
  const name = authorityName(id);
  const plan = {
    ...VALIDITY,
    serial: Uint8Array.of(1),
    // Some software recognizes a trust anchor by its being self-issued (RFC 9925 §3.2).
    issuer: name,
    subject: name,
    spki: publicKey.spki,
    extensions: [
      keyUsage(['digitalSignature', 'keyCertSign', 'crlSign']),
      basicConstraintsCa(0),
      subjectKeyIdentifier(encodeTrustAnchorId(id)),
      extension(MTC_OID.authority, 'critical', authorityValue(publicKey)),
      extension(MTC_OID.prefixUrl, 'not critical', characterString(TAG.ia5String, url)),
    ],
  };
  return sequence(encodeTbs(plan, UNSIGNED), UNSIGNED, bitString(new Uint8Array(0)));
}

/** MTC, CA Identifiers: one attribute, a UTF8String until the attribute has its final number. */
export function authorityName(id: string): Uint8Array {
  const value = characterString(TAG.utf8String, id);
  return sequence(setOf(sequence(encodedOid(MTC_OID.trustAnchorId), value)));
}

/** Parses such a certificate. Error reasons are written to follow "…: ". */
export function readLogAuthority(der: Uint8Array): Reading<LogAuthority> {
  return attempt('the certificate', () => {
    const { subject, spki, extensions } = parseCertificate(der);
    const authority = findExtension(extensions, MTC_OID.authority);
    if (authority === undefined) {
      refuse({
        problem: 'it is not an issuance log certificate',
        fix: 'download that from /ca/log/anchor',
      });
    }
    const publicKey = unwrapOrRefuse(readPublicKey(spki));
    if (publicKey.kind !== 'ml-dsa-44') refuse("an issuance log's key must be ML-DSA-44");
    const url = findExtension(extensions, MTC_OID.prefixUrl);
    return {
      id: parseAuthorityName(subject),
      publicKey,
      url: url && readString(readDer(url.value, TAG.ia5String, 'the URL')),
      serials: readAuthorityValue(authority.value),
    };
  });
}

/** The trust anchor id that a name encodes. Throws X509Refusal or DerError. */
export function parseAuthorityName(name: Uint8Array): string {
  const expected = readChildren(readDer(name, TAG.sequence, 'the subject'), 'the subject')[0];
  const attribute = expected && readChildren(expected, 'the subject')[0];
  const value = attribute && readChildren(attribute, 'the subject')[1];
  const id = readTrustAnchorId((value && readString(value)) ?? '');
  // Accept only the exact encoding that the draft specifies.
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
    const magnitude = readUnsigned(fields.next(TAG.integer, name), name);
    if (magnitude.length > 8) refuse(`${name} has more than 64 bits`);
    return BigInt(`0x${Buffer.from(magnitude).toString('hex')}`);
  });
  fields.end();
  if (readChildren(hash, 'the hash')[0]?.bytes.join() !== encodedOid('sha256').join()) {
    refuse(`its log does not use SHA-256 (${OID.sha256}, ${FORMAT.hashBytes} bytes)`);
  }
  if (Buffer.compare(algorithm, signatureAlgorithmOf('ml-dsa-44').der) !== 0) {
    refuse('its log is not signed with ML-DSA-44');
  }
  return [serials[0]!, serials[1]!];
}
