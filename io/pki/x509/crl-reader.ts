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
import { issuingPointOf } from './distribution-point.ts';
import { type Extension, findExtension, readExtensions } from './extension-reader.ts';
import { isSameName } from './name.ts';
import { OID, type OidName } from './oids.ts';
import { readPublicKey } from './public-key.ts';
import { refuse } from './refusal.ts';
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
}

/** In a delta CRL, this reason ends a hold (RFC 5280 §5.3.1). */
export const REMOVE_FROM_CRL = 8;

/** The extensions of CRLs and of their entries that we act on, or that change no status. */
const KNOWN_OIDS: readonly string[] = [
  OID.authorityKeyIdentifier,
  OID.crlNumber,
  OID.deltaCrlIndicator,
  OID.issuingDistributionPoint,
  OID.freshestCrl,
  OID.reasonCode,
  OID.invalidityDate,
  OID.holdInstructionCode,
];
/** Every critical extension has these bytes. */
const BOOLEAN_HEADER = Buffer.of(TAG.boolean, 1);

/** Parses a DER CRL. Throws X509Refusal or DerError; the signature is not verified. */
export function parseCrl(der: Uint8Array): RevocationList {
  const { nextUpdateMs = Number.POSITIVE_INFINITY, ...crl } = parseAnyCrl(der);
  return { ...crl, nextUpdateMs, revoked: crl.entries.map(readCrlEntry) };
}

/** `openssl ca` writes version 1 unless it has a `crlnumber` file. */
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
    number: numberIn(extensions, 'crlNumber') ?? 0n,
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

/** The number of the CRL that a delta CRL builds on; undefined for any other. */
export function baseNumberOf({ extensions }: AnyCrl): bigint | undefined {
  return numberIn(extensions, 'deltaCrlIndicator');
}

/** Refuses a CRL whose entries may not mean what they seem to (RFC 5280 §5.2, §5.2.5, §5.3). */
export function requireUsable(crl: AnyCrl): void {
  if (issuingPointOf(crl.extensions)?.isIndirect) {
    refuse("an indirect CRL may list other issuers' certificates");
  }
  const ofEntries = entriesWith(crl, BOOLEAN_HEADER).flatMap((each) => readEntry(each).extensions);
  const unknown = [...crl.extensions, ...ofEntries].find(({ oid, critical }) => {
    return critical && !KNOWN_OIDS.includes(oid);
  });
  if (unknown) refuse(`the CRL has the unknown critical extension ${unknown.oid}`);
}

export function serialsWithReason(crl: AnyCrl, code: number): readonly string[] {
  return entriesWith(crl, Buffer.of(TAG.enumerated, 1, code))
    .map(readCrlEntry)
    .flatMap(({ serial, reason }) => (reason === code ? serial : []));
}

/** Whether this certificate's subject signed the CRL. */
export function isCrlSignedBy(list: AnyCrl, { subject, spki }: Certificate): boolean {
  const key = readPublicKey(spki);
  if (!key.ok || !isSameName(list.issuer, subject)) return false;
  const algorithm = readSignatureAlgorithm(list.algorithm, 'the CRL');
  return verifySignature(algorithm, key.value, list.tbs, list.signature);
}

export function listsSerial(crl: AnyCrl, serial: string): boolean {
  const candidates = entriesWith(crl, Buffer.from(serial, 'hex'));
  return candidates.some((entry) => readCrlEntry(entry).serial === serial);
}

/** Searching the bytes first spares parsing nearly every entry of a long list. */
function entriesWith({ entries }: AnyCrl, bytes: Buffer): readonly DerValue[] {
  return entries.filter(({ content: { buffer, byteOffset, length } }) => {
    return Buffer.from(buffer, byteOffset, length).includes(bytes);
  });
}

function numberIn(extensions: readonly Extension[], name: OidName): bigint | undefined {
  const found = findExtension(extensions, name);
  if (found === undefined) return undefined;
  const value = readDer(found.value, TAG.integer, 'its number');
  return BigInt(`0x${toHex(readUnsigned(value, 'its number'))}`);
}

export function readCrlEntry(entry: DerValue): RevokedEntry {
  const { extensions, ...revoked } = readEntry(entry);
  const found = findExtension(extensions, 'reasonCode');
  if (found === undefined) return { ...revoked, reason: 0 };
  const code = readDer(found.value, TAG.enumerated, 'its reason');
  return { ...revoked, reason: readSmallInteger(code, 'its reason') };
}

function readEntry(entry: DerValue) {
  const what = 'an entry';
  const fields = readSequence(entry.bytes, what);
  const serial = formatSerial(fields.next(TAG.integer, 'its serial number'));
  const atMs = readTime(fields.any('its time'), 'its time');
  const block = fields.optional(TAG.sequence, 'its extensions');
  return { serial, atMs, extensions: block ? readExtensions(block.bytes, what) : [] };
}
