// Identifies a DER structure by its shape, because file names and PEM labels are often wrong.
// Invariant: nothing is rejected here; an unknown shape simply has no kind. Junk can pass for DER
// (every two zero bytes are a value), so it is read only as far as needed.

import { toHex } from '../../core/lib/bytes.ts';
import { unlessThrown } from '../operator-error.ts';
import { DerError, DerReader, type DerValue } from './der-reader.ts';

export type DerKind =
  | 'certificate'
  | 'CRL'
  | 'private key'
  | 'encrypted key'
  | 'public key'
  | 'request'
  | 'PKCS#12'
  | 'PKCS#7'
  | 'OpenSSH key'
  | 'Java keystore';

export interface Known {
  readonly kind: DerKind;
  /** The label for its PEM block. */
  readonly label: string;
}

/** An outline lists the members' tags, then in parentheses the tags inside the first member. */
const OUTLINES: readonly (readonly [outline: RegExp, kind: DerKind, label: string])[] = [
  [/^30 30 03 \((?:a0 )?02 30 30 30 30 30/, 'certificate', 'CERTIFICATE'],
  [/^30 30 03 \((?:02 )?30 30 1[78]/, 'CRL', 'X509 CRL'],
  [/^30 30 03 \(02 30 30/, 'request', 'CERTIFICATE REQUEST'],
  [/^02 30 04/, 'private key', 'PRIVATE KEY'],
  [/^02 04/, 'private key', 'EC PRIVATE KEY'],
  [/^02( 02){8}/, 'private key', 'RSA PRIVATE KEY'],
  [/^30 04/, 'encrypted key', 'ENCRYPTED PRIVATE KEY'],
  [/^30 03/, 'public key', 'PUBLIC KEY'],
];
/** Formats that may not be valid DER, recognized by their first bytes in hex. */
const BEGINNINGS: readonly (readonly [beginning: RegExp, kind: DerKind])[] = [
  [/^30(?:8[1-4](?:..){1,4}|..)020103/, 'PKCS#12'],
  [/^30(?:8[1-4](?:..){1,4}|..)06092a864886f70d0107/, 'PKCS#7'],
  [/^6f70656e7373682d6b65792d7631/, 'OpenSSH key'],
  [/^feedfeed/, 'Java keystore'],
];
/** No outline looks at more members than the nine of an RSA key. */
const MAX_MEMBERS = 9;
/** Only certificates and CRLs come in bulk. A file has few keys, parameters or other values. */
const MAX_OTHER_VALUES = 32;

/** Identifies the first value in `bytes`; undefined if it is not recognized. */
export function knownDer(bytes: Uint8Array): Known | undefined {
  const beginning = toHex(bytes.subarray(0, 24));
  const found = BEGINNINGS.find(([pattern]) => pattern.test(beginning));
  if (found !== undefined) return { kind: found[1], label: '' };
  const outline = unlessThrown(DerError, () => outlineOf(bytes)) ?? '';
  const [, kind, label] = OUTLINES.find(([pattern]) => pattern.test(outline)) ?? [];
  return kind && label ? { kind, label } : undefined;
}

/**
 * Splits concatenated DER values. Input that is not DER is returned whole. After too many values that
 * are neither certificates nor CRLs, the rest stays in one piece.
 */
export function splitDerValues(bytes: Uint8Array): readonly Uint8Array[] {
  try {
    const reader = new DerReader(bytes, 'it');
    const values: Uint8Array[] = [];
    let offset = 0;
    for (let others = 0; !reader.done && others < MAX_OTHER_VALUES;) {
      const value = reader.any('it').bytes;
      values.push(value);
      offset += value.length;
      const kind = knownDer(value)?.kind;
      if (kind !== 'certificate' && kind !== 'CRL') others++;
    }
    return reader.done ? values : [...values, bytes.subarray(offset)];
  } catch (error) {
    if (error instanceof DerError) return [bytes];
    throw error;
  }
}

function outlineOf(bytes: Uint8Array): string {
  const members = firstMembers(new DerReader(bytes, 'it').any('it'));
  const [first] = members;
  const isConstructed = first !== undefined && (first.tag & 0x20) !== 0;
  return `${tagsOf(members)} (${isConstructed ? tagsOf(firstMembers(first)) : ''}`;
}

function firstMembers({ content }: DerValue): readonly DerValue[] {
  const reader = new DerReader(content, 'it');
  const members: DerValue[] = [];
  while (!reader.done && members.length < MAX_MEMBERS) members.push(reader.any('it'));
  return members;
}

function tagsOf(values: readonly DerValue[]): string {
  return values.map(({ tag }) => toHex(Uint8Array.of(tag))).join(' ');
}
