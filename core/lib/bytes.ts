// UTF-8, base64, base64url and hexadecimal (RFC 4648).
// Invariant: decoders are strict, and reject malformed input instead of repairing it.

import { orUndefined } from './errors.ts';

/** Node.js and browsers have these. They are pure, but not part of ECMAScript. */
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const URL_SAFE = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const VALUES = Int8Array.from({ length: 128 }, (_, code) =>
  URL_SAFE.indexOf(String.fromCharCode(code)),
);
/** A reusable buffer for decoding to text. A new array each time would be allocated off-heap. */
const SCRATCH: Uint8Array = new Uint8Array(8192);

/** Unpadded base64url (RFC 4648 §5). */
export function toBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: 'base64url', omitPadding: true });
}

/**
 * Decodes unpadded base64url; undefined for padding, other alphabets or stray bits. For the short
 * members of a JWS, Uint8Array.fromBase64 and a round trip would add 1% to a certificate's CPU time.
 */
export function fromBase64Url(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(lengthOf(text));
  return decodeInto(text, bytes) ? bytes : undefined;
}

/** Decodes unpadded base64url and then UTF-8; undefined if either is malformed. */
export function textFromBase64Url(text: string): string | undefined {
  const length = lengthOf(text);
  if (length > SCRATCH.length) {
    const bytes = fromBase64Url(text);
    return bytes && fromUtf8(bytes);
  }
  return decodeInto(text, SCRATCH) ? fromUtf8(SCRATCH.subarray(0, length)) : undefined;
}

/** Padded base64 (RFC 4648 §4). */
export function toBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** Decodes padded base64; undefined if it is malformed. */
export function fromBase64(text: string): Uint8Array | undefined {
  const bytes = orUndefined(() => Uint8Array.fromBase64(text));
  return bytes?.toBase64() === text ? bytes : undefined;
}

/** Lower-case hexadecimal. */
export function toHex(bytes: Uint8Array): string {
  return bytes.toHex();
}

/** Decodes hexadecimal in either case; undefined if it is malformed. */
export function fromHex(text: string): Uint8Array | undefined {
  return orUndefined(() => Uint8Array.fromHex(text));
}

/** Encodes a string as UTF-8. Lone surrogates become U+FFFD. */
export function toUtf8(text: string): Uint8Array {
  return ENCODER.encode(text);
}

/** Decodes UTF-8; undefined if it is malformed (RFC 3629 §3). */
export function fromUtf8(bytes: Uint8Array): string | undefined {
  return orUndefined(() => DECODER.decode(bytes));
}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/** Constant-time comparison: its duration depends only on the lengths. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= a[i]! ^ b[i]!;
  return difference === 0;
}

/** Reads a big-endian 32-bit unsigned integer. */
export function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! * 2 ** 24 + ((bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!);
}

/** The decoded length of unpadded base64. */
function lengthOf(text: string): number {
  return Math.floor((text.length * 3) / 4);
}

/** Decodes into the start of `bytes`. Returns false if the text is malformed. */
function decodeInto(text: string, bytes: Uint8Array): boolean {
  const tail = text.length % 4;
  if (tail === 1) return false;
  let out = 0;
  for (let i = 0; i + 4 <= text.length; i += 4) {
    // A character outside the alphabet is -1, and its sign survives every shift and OR.
    const chunk =
      (valueAt(text, i) << 18) |
      (valueAt(text, i + 1) << 12) |
      (valueAt(text, i + 2) << 6) |
      valueAt(text, i + 3);
    if (chunk < 0) return false;
    bytes[out++] = chunk >> 16;
    bytes[out++] = chunk >> 8;
    bytes[out++] = chunk;
  }
  return tail === 0 || decodeTail(text.slice(-tail), bytes, out);
}

/** Decodes the last two or three characters; false when a bit beyond the last byte is set. */
function decodeTail(tail: string, bytes: Uint8Array, out: number): boolean {
  const third = tail.length === 3 ? valueAt(tail, 2) : 0;
  const chunk = (valueAt(tail, 0) << 18) | (valueAt(tail, 1) << 12) | (third << 6);
  bytes[out] = chunk >> 16;
  if (tail.length === 3) bytes[out + 1] = chunk >> 8;
  return chunk >= 0 && (chunk & (tail.length === 3 ? 0xff : 0xffff)) === 0;
}

function valueAt(text: string, index: number): number {
  return VALUES[text.charCodeAt(index)] ?? -1;
}
