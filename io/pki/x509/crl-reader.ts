// Parses CRLs (RFC 5280 §5.1). The root's CRL is stored with its certificate, and the next one is
// built from it. Invariant: it can read everything that crl.ts writes.

import { toHex } from '../../../core/lib/bytes.ts';
import { contextTag, TAG } from '../der.ts';
import {
  DerReader,
  type DerValue,
  readBitString,
  readChildren,
  readDer,
  readSequence,
  readSmallInteger,
  readTime,
  readUnsigned,
} from '../der-reader.ts';
import { type Certificate, formatSerial } from './certificate.ts';
import type { RevokedEntry } from './crl.ts';
import { type Extension, findExtension, readExtensions } from './extension-reader.ts';
import { isSameName } from './name.ts';
import { readPublicKey } from './public-key.ts';
import { readSignatureAlgorithm, verifySignature } from './signature-algorithm.ts';

export interface RevocationList {
  readonly der: Uint8Array;
  /** DER of the issuer's name. */
  readonly issuer: Uint8Array;
  readonly thisUpdateMs: number;
  /** Infinite if it names none. */
  readonly nextUpdateMs: number;
  /** 0 if it has none, as in version 1. */
  readonly number: bigint;
  readonly revoked: readonly RevokedEntry[];
  readonly entries: readonly DerValue[];
  readonly extensions: readonly Extension[];
  readonly tbs: Uint8Array;
  readonly algorithm: Uint8Array;
  readonly signature: Uint8Array;
}

/** A CRL of any version. Its entries are left to `readCrlEntry`, because there can be many. */
export interface AnyCrl extends Omit<RevocationList, 'nextUpdateMs' | 'revoked'> {
  readonly nextUpdateMs: number | undefined;
  readonly entries: readonly DerValue[];
  readonly extensions: readonly Extension[];
}

/** Parses a DER CRL. Throws Refusal or DerError; the signature is not verified. */
export function parseCrl(der: Uint8Array): RevocationList {
  const { nextUpdateMs = Number.POSITIVE_INFINITY, ...crl } = parseAnyCrl(der);
  return { ...crl, nextUpdateMs, revoked: crl.entries.map(readCrlEntry) };
}

/** Also accepts version 1, which `openssl ca` writes unless it has a `crlnumber` file. */
export function parseAnyCrl(der: Uint8Array): AnyCrl {
  const what = 'the CRL';
  const outer = readSequence(der, what);
  const tbs = outer.next(TAG.sequence, 'its signed part');
  const algorithm = outer.next(TAG.sequence, 'its algorithm').bytes;
  const signature = readBitString(outer.next(TAG.bitString, 'its signature'), 'its signature');
  outer.end();
  const fields = new DerReader(tbs.content, what);
  fields.optional(TAG.integer, 'its version');
  fields.next(TAG.sequence, 'its signed algorithm');
  const issuer = fields.next(TAG.sequence, 'its issuer').bytes;
  const thisUpdateMs = readTime(fields.any('thisUpdate'), 'thisUpdate');
  const nextUpdate =
    fields.optional(TAG.utcTime, 'nextUpdate') ??
    fields.optional(TAG.generalizedTime, 'nextUpdate');
  const entries = fields.optional(TAG.sequence, 'its entries');
  const block = fields.optional(contextTag(0, 'constructed'), 'its extensions');
  fields.end();
  const extensions = block ? readExtensions(block.content, what) : [];
  return {
    der,
    issuer,
    thisUpdateMs,
    nextUpdateMs: nextUpdate && readTime(nextUpdate, 'nextUpdate'),
    number: numberIn(extensions),
    entries: entries ? readChildren(entries, what) : [],
    extensions,
    tbs: tbs.bytes,
    algorithm,
    signature,
  };
}

/** Whether it lists only the changes since another CRL (RFC 5280 §5.2.4). */
export function isDelta({ extensions }: AnyCrl): boolean {
  return findExtension(extensions, 'deltaCrlIndicator') !== undefined;
}

/** Whether its entries can be for other issuers' certificates (RFC 5280 §5.2.5). */
export function isIndirect({ extensions }: AnyCrl): boolean {
  const what = 'issuingDistributionPoint';
  const found = findExtension(extensions, what);
  const members = found ? readChildren(readDer(found.value, TAG.sequence, what), what) : [];
  return members.some(({ tag, content }) => tag === contextTag(4, 'primitive') && content[0] !== 0);
}

/** Whether this certificate's subject signed the CRL. */
export function isCrlSignedBy(
  list: RevocationList | AnyCrl,
  { subject, spki }: Certificate,
): boolean {
  const key = readPublicKey(spki);
  if (!key.ok || !isSameName(list.issuer, subject)) return false;
  const algorithm = readSignatureAlgorithm(list.algorithm, 'the CRL');
  return verifySignature(algorithm, key.value, list.tbs, list.signature);
}

export function listsSerial({ entries }: AnyCrl, serial: string): boolean {
  const digits = Buffer.from(serial, 'hex');
  return entries.some((entry) => {
    // Searching the bytes first spares parsing nearly every entry of a long list.
    const { buffer, byteOffset, length } = entry.bytes;
    const mayMatch = Buffer.from(buffer, byteOffset, length).includes(digits);
    return mayMatch && readCrlEntry(entry).serial === serial;
  });
}

function numberIn(extensions: readonly Extension[]): bigint {
  const found = findExtension(extensions, 'crlNumber');
  if (found === undefined) return 0n;
  const value = readDer(found.value, TAG.integer, 'its number');
  return BigInt(`0x${toHex(readUnsigned(value, 'its number'))}`);
}

export function readCrlEntry(entry: DerValue): RevokedEntry {
  const what = 'an entry';
  const fields = readSequence(entry.bytes, what);
  const serial = formatSerial(fields.next(TAG.integer, 'its serial number'));
  const atMs = readTime(fields.any('its time'), 'its time');
  const extensions = fields.optional(TAG.sequence, 'its extensions');
  const found = extensions && findExtension(readExtensions(extensions.bytes, what), 'reasonCode');
  if (found === undefined) return { serial, atMs, reason: 0 };
  const code = readDer(found.value, TAG.enumerated, 'its reason');
  return { serial, atMs, reason: readSmallInteger(code, 'its reason') };
}
