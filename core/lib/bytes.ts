// UTF-8, base64, base64url and hexadecimal (RFC 4648).
// Invariant: decoders are strict, and reject malformed input instead of repairing it.

/** Node.js and browsers have these. They are pure, but not part of ECMAScript. */
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Unpadded base64url (RFC 4648 §5). */
export function toBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: 'base64url', omitPadding: true });
}

/** Decodes unpadded base64url; undefined for padding, other alphabets or stray bits. */
export function fromBase64Url(text: string): Uint8Array | undefined {
  const bytes = attempt(() => Uint8Array.fromBase64(text, { alphabet: 'base64url' }));
  return bytes && toBase64Url(bytes) === text ? bytes : undefined;
}

/** Padded base64 (RFC 4648 §4). */
export function toBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** Decodes padded base64; undefined if it is malformed. */
export function fromBase64(text: string): Uint8Array | undefined {
  const bytes = attempt(() => Uint8Array.fromBase64(text));
  return bytes?.toBase64() === text ? bytes : undefined;
}

/** Lower-case hexadecimal. */
export function toHex(bytes: Uint8Array): string {
  return bytes.toHex();
}

/** Decodes hexadecimal in either case; undefined if it is malformed. */
export function fromHex(text: string): Uint8Array | undefined {
  return attempt(() => Uint8Array.fromHex(text));
}

/** Encodes a string as UTF-8. Lone surrogates become U+FFFD. */
export function toUtf8(text: string): Uint8Array {
  return ENCODER.encode(text);
}

/** Decodes UTF-8; undefined if it is malformed (RFC 3629 §3). */
export function fromUtf8(bytes: Uint8Array): string | undefined {
  return attempt(() => DECODER.decode(bytes));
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

function attempt<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}
