// What is inside a message: JSON text in UTF-8, compressed when that is worth while. One byte tells
// the form, four the length of the text; then the text, or what Brotli made of it. A third form has
// bytes beside the JSON, which would only grow in it: the four tell the length of all that follows,
// which is the length of the text (4), the text, and the bytes.
// Measured on 1,000 records of real issuances, a record: JSON through Brotli 2 takes 3 µs there and
// 2 µs back and 176 bytes; deterministic CBOR through Brotli 4 took 14 µs there, 15 µs back, and
// 175 bytes. The engine reads JSON natively, CBOR it does not; and the form is not what makes a
// message the one that was sent: its head is CBOR, all of it is sealed, and whoever reads the
// content checks it down to the last field.
// Invariant: the length is known, and bounded, before anything is decompressed, and the depth before
// anything is read.

import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { Json } from '../../core/lib/json.ts';
import { isJsonObject, type JsonObject } from '../../core/lib/json.ts';
import { refuse } from './refusal.ts';

/** JSON as text. */
export type JsonText = string;

export interface Content {
  readonly json: Json;
  /** Beside it. */
  readonly bytes?: Uint8Array;
}

const PLAIN = 0;
const BROTLI = 1;
const BESIDE = 2;
const HEAD_BYTES = 5;
const TEXT_AT = HEAD_BYTES + 4;
/** Below this, compressing saves no packet. */
const COMPRESS_FROM = 1_024;
const QUALITY = 2;
/** Nesting: a page around a record around a field, which has a bound of its own. */
const MAX_DEPTH = 40;
const UTF_8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function packText(json: JsonText): Uint8Array {
  const text = Buffer.from(json);
  if (text.length < COMPRESS_FROM) return packed(PLAIN, text.length, text);
  return packed(BROTLI, text.length, compress(text));
}

/** Uncompressed: where a client waits, a few packets cost less than making fewer of them. */
export function packPlain(json: JsonText): Uint8Array {
  const text = Buffer.from(json);
  return packed(PLAIN, text.length, text);
}

export function packBeside(json: JsonText, beside: Uint8Array): Uint8Array {
  const end = TEXT_AT + Buffer.byteLength(json);
  const whole = Buffer.allocUnsafe(end + beside.length);
  whole[0] = BESIDE;
  whole.writeUInt32BE(whole.length - HEAD_BYTES, 1);
  whole.writeUInt32BE(end - TEXT_AT, HEAD_BYTES);
  whole.write(json, TEXT_AT);
  whole.set(beside, end);
  return whole;
}

function packed(form: number, bytes: number, body: Uint8Array): Uint8Array {
  const whole = new Uint8Array(HEAD_BYTES + body.length);
  whole[0] = form;
  new DataView(whole.buffer).setUint32(1, bytes);
  whole.set(body, HEAD_BYTES);
  return whole;
}

/** Length of what `unpackText` would make, bytes. Refuses with `decoding`. */
export function unpackedBytes(packed: Uint8Array): number {
  if (packed.length < HEAD_BYTES) refuse('decoding', 'the content is truncated');
  return wordAt(packed, 1);
}

/** Four bytes as a number, most significant first. */
export function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! * 2 ** 24 + ((bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!);
}

/** Whether there are bytes beside the JSON: then `unpackBeside` reads it, else `unpack`. */
export function isBeside(packed: Uint8Array): boolean {
  return packed[0] === BESIDE;
}

/** Refuses with `decoding`. */
export function unpackBeside(packed: Uint8Array): Content {
  const isWhole = packed.length >= TEXT_AT && unpackedBytes(packed) === packed.length - HEAD_BYTES;
  if (!isWhole) refuse('decoding', 'the content has the wrong length');
  const end = TEXT_AT + wordAt(packed, HEAD_BYTES);
  if (end > packed.length) refuse('decoding', 'the text is longer than the content');
  return {
    json: parseContent(textOf(packed.subarray(TEXT_AT, end))),
    bytes: packed.subarray(end),
  };
}

/** The JSON inside. Refuses with `size` above `maxBytes`, else with `decoding`. */
export function unpack(packed: Uint8Array, maxBytes: number): Json {
  return parseContent(unpackText(packed, maxBytes));
}

/** The text inside, which need not be JSON yet: for `parseContent`. Refuses as `unpack` does. */
export function unpackText(packed: Uint8Array, maxBytes: number): JsonText {
  const bytes = unpackedBytes(packed);
  if (bytes > maxBytes) refuse('size', `${bytes} bytes exceeds the limit of ${maxBytes}`);
  const text = inflate(packed[0]!, packed.subarray(HEAD_BYTES), bytes);
  if (text?.length !== bytes) return refuse('decoding', 'the content has the wrong length');
  return textOf(text);
}

function textOf(bytes: Uint8Array): JsonText {
  if (!isShallow(bytes)) refuse('decoding', 'the content is nested too deeply');
  return decodeText(bytes);
}

/** Refuses with `decoding` what is not UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  try {
    return UTF_8.decode(bytes);
  } catch {
    return refuse('decoding', 'the content is not UTF-8');
  }
}

/** Refuses with `decoding`. */
export function parseContent(text: JsonText): Json {
  try {
    return JSON.parse(text) as Json;
  } catch {
    return refuse('decoding', 'the content is not JSON');
  }
}

function compress(text: Uint8Array): Uint8Array {
  return brotliCompressSync(text, {
    params: {
      [constants.BROTLI_PARAM_QUALITY]: QUALITY,
      [constants.BROTLI_PARAM_SIZE_HINT]: text.length,
    },
  });
}

/** Undefined when it is not just this many bytes: a bomb stops at the length it has declared. */
function inflate(form: number, body: Uint8Array, bytes: number): Uint8Array | undefined {
  if (form === PLAIN) return body;
  if (form !== BROTLI || bytes === 0) return undefined;
  try {
    return brotliDecompressSync(body, { maxOutputLength: bytes });
  } catch {
    return undefined;
  }
}

/** Whether arrays and objects are nested within the bound. Strings are passed over. */
function isShallow(text: Uint8Array): boolean {
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    const byte = text[at]!;
    if (byte === 0x22) at = endOfString(text, at);
    else if (byte === 0x5b || byte === 0x7b) {
      if (++depth > MAX_DEPTH) return false;
    } else if (byte === 0x5d || byte === 0x7d) depth--;
  }
  return true;
}

/** Where a string that begins at `start` ends. Most of a text is strings. */
function endOfString(text: Uint8Array, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== 0x22) at += text[at] === 0x5c ? 2 : 1;
  return at;
}

/** Exactly these members. Refuses with `decoding`. */
export function membersOf(json: Json, names: readonly string[]): JsonObject {
  const isRight =
    isJsonObject(json) &&
    Object.keys(json).length === names.length &&
    names.every((name) => Object.hasOwn(json, name));
  if (!isRight) refuse('decoding', `expected the members ${names.join(', ')}`);
  return json as JsonObject;
}
