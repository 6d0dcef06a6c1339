// The content of a peer message: UTF-8 JSON, compressed when that pays off. The layout is a format
// byte, the text length (4 bytes), then the plain or Brotli-compressed text. A third format carries
// raw bytes next to the JSON, to avoid inflating them: format byte, length of the rest (4), text
// length (4), text, bytes.
// Why JSON: over 1,000 records from real issuances, JSON with Brotli 2 took 3 µs to encode, 2 µs to
// decode and 176 bytes per record; deterministic CBOR with Brotli 4 took 14 µs, 15 µs and 175
// bytes. V8 parses JSON natively. Integrity does not need a canonical form, because the whole
// message is sealed and the receiver validates every field.
// The length is checked before decompression, and the nesting depth before parsing.

import { hash } from 'node:crypto';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { refuse } from '../../../core/channel/refusal.ts';
import { fromUtf8, wordAt } from '../../../core/lib/bytes.ts';
import { orUndefined } from '../../../core/lib/errors.ts';
import { isJsonObject, type Json, type JsonObject, parseJson } from '../../../core/lib/json.ts';

export type JsonText = string;

export interface Content {
  readonly json: Json;
  /** Raw bytes sent next to the JSON. */
  readonly bytes?: Uint8Array;
}

const PLAIN = 0;
const BROTLI = 1;
const BESIDE = 2;
const HEAD_BYTES = 5;
const TEXT_AT = HEAD_BYTES + 4;
/** Below this size, compression does not save a packet. */
export const COMPACT = { fromBytes: 1_024, quality: 2 };
/** For messages that a client may be waiting for. */
export const QUICK = { fromBytes: 4_096, quality: 1 };
/** Allows for a delta that contains a record that contains a field, which has its own limit. */
const MAX_DEPTH = 40;

export function packText(json: JsonText, { fromBytes, quality } = COMPACT): Uint8Array {
  const text = Buffer.from(json);
  if (text.length < fromBytes) return packed(PLAIN, text.length, text);
  return packed(BROTLI, text.length, compress(text, quality));
}

export function packWithAttachment(json: JsonText, attachment: Uint8Array): Uint8Array {
  const end = TEXT_AT + Buffer.byteLength(json);
  const packed = Buffer.allocUnsafe(end + attachment.length);
  packed[0] = BESIDE;
  packed.writeUInt32BE(packed.length - HEAD_BYTES, 1);
  packed.writeUInt32BE(end - TEXT_AT, HEAD_BYTES);
  packed.write(json, TEXT_AT);
  packed.set(attachment, end);
  return packed;
}

function packed(form: number, bytes: number, body: Uint8Array): Uint8Array {
  const framed = new Uint8Array(HEAD_BYTES + body.length);
  framed[0] = form;
  new DataView(framed.buffer).setUint32(1, bytes);
  framed.set(body, HEAD_BYTES);
  return framed;
}

/** The declared size of the unpacked content. Fails with `decoding`. */
export function unpackedBytes(packed: Uint8Array): number {
  if (packed.length < HEAD_BYTES) refuse('decoding', 'the content is truncated');
  return wordAt(packed, 1);
}

/** Whether the content carries raw bytes. If so, use `unpackWithAttachment` instead of `unpack`. */
export function hasAttachment(packed: Uint8Array): boolean {
  return packed[0] === BESIDE;
}

/** Fails with `decoding`. */
export function unpackWithAttachment(packed: Uint8Array): Content {
  const isComplete =
    packed.length >= TEXT_AT && unpackedBytes(packed) === packed.length - HEAD_BYTES;
  if (!isComplete) refuse('decoding', 'the content has the wrong length');
  const end = TEXT_AT + wordAt(packed, HEAD_BYTES);
  if (end > packed.length) refuse('decoding', 'the text is longer than the content');
  return {
    json: parseContent(textOf(packed.subarray(TEXT_AT, end))),
    bytes: packed.subarray(end),
  };
}

/** Fails with `size` if the content exceeds `maxBytes`, or with `decoding` if it is malformed. */
export function unpack(packed: Uint8Array, maxBytes: number): Json {
  return parseContent(unpackText(packed, maxBytes));
}

/** Like `unpack`, but leaves the text for `parseContent` to parse. */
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

/** Fails with `decoding` on invalid UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  return fromUtf8(bytes) ?? refuse('decoding', 'the content is not UTF-8');
}

/** Fails with `decoding`. */
export function parseContent(text: JsonText): Json {
  const json = parseJson(text);
  return json === undefined ? refuse('decoding', 'the content is not JSON') : json;
}

function compress(text: Uint8Array, quality: number): Uint8Array {
  return brotliCompressSync(text, {
    params: {
      [constants.BROTLI_PARAM_QUALITY]: quality,
      [constants.BROTLI_PARAM_SIZE_HINT]: text.length,
    },
  });
}

/** Returns undefined on failure. A decompression bomb is stopped at its declared length. */
function inflate(form: number, body: Uint8Array, bytes: number): Uint8Array | undefined {
  if (form === PLAIN) return body;
  if (form !== BROTLI || bytes === 0) return undefined;
  return orUndefined(() => brotliDecompressSync(body, { maxOutputLength: bytes }));
}

/** Whether arrays and objects nest no deeper than MAX_DEPTH. Skips over strings. */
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

/** Finds the closing quote of the string at `start`. Strings make up most of the text. */
function endOfString(text: Uint8Array, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== 0x22) at += text[at] === 0x5c ? 2 : 1;
  return at;
}

/** Requires an object with these members, and ignores any others. Fails with `decoding`. */
export function requireMembers(json: Json, names: readonly string[]): JsonObject {
  const isRight = isJsonObject(json) && names.every((name) => Object.hasOwn(json, name));
  if (!isRight) refuse('decoding', `expected the members ${names.join(', ')}`);
  return json as JsonObject;
}

/** The SHA-256 of a request body, base64url, which binds a response to it. */
export function bodyHash(body: Uint8Array): string {
  return hash('sha256', body, 'base64url');
}
