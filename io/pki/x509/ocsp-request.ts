// Parses OCSP requests (RFC 6960 §4.1): the certificates in question and the nonce to echo. The
// signature and requestorName are ignored (RFC 5019 §2.1.2).
// Invariant: each CertID is echoed byte for byte, since clients compare it.

import { toHex } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import { contextTag, TAG } from '../der.ts';
import {
  DerReader,
  type DerValue,
  readDer,
  readObjectIdentifier,
  readSmallInteger,
  readUnsigned,
} from '../der-reader.ts';
import { type Extension, findExtension, readExtensions } from './extension-reader.ts';
import { OID } from './oids.ts';
import { attempt, refuse } from './refusal.ts';

/** The hash algorithms supported in a CertID, by their node:crypto names. */
export const CERT_ID_HASHES = ['sha1', 'sha256', 'sha384', 'sha512'] as const;
export type CertIdHash = (typeof CERT_ID_HASHES)[number];

/** A client's reference to a certificate. */
export interface CertId {
  /** The whole CertID, DER. */
  readonly der: Uint8Array;
  /** Undefined if the hash algorithm is not supported. */
  readonly hash: CertIdHash | undefined;
  readonly issuerNameHash: Uint8Array;
  readonly issuerKeyHash: Uint8Array;
  /** Lower-case hexadecimal without leading zero bytes. */
  readonly serial: string;
}

export interface OcspRequest {
  /** Never empty. */
  readonly certIds: readonly CertId[];
  /** The raw extension value, which the response echoes. */
  readonly nonce: Uint8Array | undefined;
  /** False if the request has an unknown critical extension (§4.1.2). */
  readonly isUnderstood: boolean;
}

/** RFC 9654 §2.1. */
const MAX_NONCE_BYTES = 128;
/** A serial number has 20 bytes at most (RFC 5280 §4.1.2.2); this leaves room for odd ones. */
const MAX_SERIAL_BYTES = 32;

export function readOcspRequest(der: Uint8Array): Reading<OcspRequest> {
  return attempt('the request', () => {
    const outer = new DerReader(readDer(der, TAG.sequence, 'it').content, 'the request');
    const request = readTbs(outer.next(TAG.sequence, 'its list').content);
    outer.optional(contextTag(0, 'constructed'), 'its signature');
    outer.end();
    return request;
  });
}

function readTbs(content: Uint8Array): OcspRequest {
  const fields = new DerReader(content, 'the request');
  const version = fields.optional(contextTag(0, 'constructed'), 'its version');
  if (version !== undefined) requireVersion1(version);
  fields.optional(contextTag(1, 'constructed'), 'the requestor name');
  const list = new DerReader(fields.next(TAG.sequence, 'its list').content, 'the list');
  const extensions = extensionsIn(fields, 2);
  fields.end();
  const certIds: CertId[] = [];
  let isUnderstood = extensions.every(({ oid, critical }) => !critical || oid === OID.ocspNonce);
  while (!list.done) {
    const one = new DerReader(list.next(TAG.sequence, 'a certificate').content, 'a certificate');
    certIds.push(readCertId(one.next(TAG.sequence, 'its name')));
    isUnderstood &&= extensionsIn(one, 0).every(({ critical }) => !critical);
    one.end();
  }
  if (certIds.length === 0) refuse('the request lists no certificates');
  return { certIds, nonce: nonceIn(extensions), isUnderstood };
}

/** The only version is v1, encoded as 0. */
function requireVersion1({ content }: DerValue): void {
  const number = readSmallInteger(readDer(content, TAG.integer, 'the version'), 'the version');
  if (number !== 0) refuse('the request has an unknown version');
}

function extensionsIn(fields: DerReader, tag: number): readonly Extension[] {
  const found = fields.optional(contextTag(tag, 'constructed'), 'its extensions');
  return found === undefined ? [] : readExtensions(found.content, 'the request');
}

function readCertId({ bytes, content }: DerValue): CertId {
  const parts = new DerReader(content, 'the name of a certificate');
  const hash = readHash(parts.next(TAG.sequence, 'the hash'));
  const issuerNameHash = parts.next(TAG.octetString, 'the hash of its issuer').content;
  const issuerKeyHash = parts.next(TAG.octetString, 'the hash of the key').content;
  const serial = readUnsigned(parts.next(TAG.integer, 'the serial number'), 'the serial number');
  parts.end();
  if (serial.length > MAX_SERIAL_BYTES) refuse('the serial number is too long');
  return { der: bytes, hash, issuerNameHash, issuerKeyHash, serial: toHex(serial) };
}

/** Parameters may be absent or NULL; clients send both. */
function readHash({ content }: DerValue): CertIdHash | undefined {
  const fields = new DerReader(content, 'the hash');
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'the hash'), 'the hash');
  const known = CERT_ID_HASHES.find((name) => OID[name] === oid);
  if (known === undefined) return undefined;
  const parameters = fields.optional(TAG.null, 'its parameters');
  fields.end();
  return parameters?.content.length ? refuse('the hash has parameters') : known;
}

/**
 * RFC 9654 §2.1: OCTET STRING (SIZE (1..128)). RFC 6960 can be read as making the extension value
 * the bare nonce, and Bouncy Castle users such as Netty send it that way.
 */
function nonceIn(extensions: readonly Extension[]): Uint8Array | undefined {
  const value = findExtension(extensions, 'ocspNonce')?.value;
  if (value === undefined) return undefined;
  const reading = attempt('the nonce', () => readDer(value, TAG.octetString, 'the nonce').content);
  const { length } = reading.ok ? reading.value : value;
  if (length > 0 && length <= MAX_NONCE_BYTES) return value;
  return refuse(`the nonce is ${length} bytes; it must be 1 to ${MAX_NONCE_BYTES}`);
}
