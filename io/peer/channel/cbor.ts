// Deterministic CBOR (RFC 8949 §4.2) for JSON data, used for the headers of sealed messages.
// Supports integers of up to 53 bits, binary64 for other numbers, text, arrays, maps with text
// keys, null and booleans; no tags or byte strings. Lengths are definite and heads are minimal.
// Each value has one encoding and the decoder rejects all others, so encode(decode(b)) equals b.

import { fromUtf8, toUtf8 } from '../../../core/lib/bytes.ts';
import type { Json } from '../../../core/lib/json.ts';

/** Bounds on what a peer may send. */
export interface DecodeBounds {
  readonly bytes: number;
  /** Maximum nesting depth. */
  readonly depth: number;
  /** Maximum total number of values, since a few bytes can expand to many objects. */
  readonly values: number;
}

/** Protects the recursive decoder's stack, regardless of the caller's bounds. */
const MAX_DEPTH = 256;

const UNSIGNED = 0;
const NEGATIVE = 1;
const TEXT = 3;
const ARRAY = 4;
const MAP = 5;
const FALSE = 0xf4;
const TRUE = 0xf5;
const NULL = 0xf6;
const FLOAT64 = 0xfb;
const TWO_32 = 2 ** 32;

/** Strings must be well-formed and numbers finite. */
export function encode(json: Json): Uint8Array {
  const writer = new Writer();
  writer.value(json);
  return writer.bytes();
}

/** Returns undefined if the encoding is invalid, non-canonical or out of bounds. */
export function decode(bytes: Uint8Array, bounds: DecodeBounds): Json | undefined {
  if (bytes.length > bounds.bytes) return undefined;
  const reader = new Reader(bytes, bounds.values);
  try {
    const json = reader.value(Math.min(bounds.depth, MAX_DEPTH));
    return reader.isAtEnd ? json : undefined;
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
}

/** Thrown by the reader and caught in `decode`. */
class Refusal extends Error {}

class Writer {
  #buffer = new Uint8Array(1024);
  #view = new DataView(this.#buffer.buffer);
  #length = 0;

  bytes(): Uint8Array {
    return this.#buffer.slice(0, this.#length);
  }

  value(json: Json): void {
    if (json === null) this.#byte(NULL);
    else if (typeof json === 'boolean') this.#byte(json ? TRUE : FALSE);
    else if (typeof json === 'number') this.#number(json);
    else if (typeof json === 'string') this.#text(json);
    else if (Array.isArray(json)) {
      this.#head(ARRAY, json.length);
      for (const element of json) this.value(element);
    } else this.#map(json as { readonly [member: string]: Json });
  }

  /** §4.2.1: keys in bytewise order of their encodings, which is by length, then by bytes. */
  #map(object: { readonly [member: string]: Json }): void {
    const names = Object.keys(object);
    this.#head(MAP, names.length);
    const keys = names.map((name) => ({ name, bytes: toUtf8(name) }));
    keys.sort((a, b) => compareKeys(a.bytes, b.bytes));
    for (const { name, bytes } of keys) {
      this.#head(TEXT, bytes.length);
      this.#append(bytes);
      this.value(object[name]!);
    }
  }

  #number(number: number): void {
    if (Number.isSafeInteger(number)) {
      if (number < 0) this.#head(NEGATIVE, -1 - number);
      else this.#head(UNSIGNED, number);
      return;
    }
    this.#byte(FLOAT64);
    this.#room(8);
    this.#view.setFloat64(this.#length, number);
    this.#length += 8;
  }

  #text(text: string): void {
    if (this.#ascii(text)) return;
    const bytes = toUtf8(text);
    this.#head(TEXT, bytes.length);
    this.#append(bytes);
  }

  /** Fast path for ASCII, the common case. Returns false for other text. */
  #ascii(text: string): boolean {
    for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
    this.#head(TEXT, text.length);
    this.#room(text.length);
    for (let i = 0; i < text.length; i++) this.#buffer[this.#length++] = text.charCodeAt(i);
    return true;
  }

  /** §3: major type and argument, in the shortest form. */
  #head(major: number, argument: number): void {
    this.#room(9);
    const type = major << 5;
    if (argument < 24) this.#byte(type | argument);
    else if (argument < 0x100) {
      this.#byte(type | 24);
      this.#byte(argument);
    } else if (argument < 0x10000) {
      this.#byte(type | 25);
      this.#view.setUint16(this.#length, argument);
      this.#length += 2;
    } else if (argument < TWO_32) {
      this.#byte(type | 26);
      this.#view.setUint32(this.#length, argument);
      this.#length += 4;
    } else {
      this.#byte(type | 27);
      this.#view.setUint32(this.#length, Math.floor(argument / TWO_32));
      this.#view.setUint32(this.#length + 4, argument % TWO_32);
      this.#length += 8;
    }
  }

  #append(bytes: Uint8Array): void {
    this.#room(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #byte(byte: number): void {
    this.#room(1);
    this.#buffer[this.#length++] = byte;
  }

  #room(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const larger = new Uint8Array(2 * (this.#length + bytes));
    larger.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer);
  }
}

class Reader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;
  #valuesLeft: number;

  constructor(bytes: Uint8Array, values: number) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#valuesLeft = values;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  value(depth: number): Json {
    if (this.#valuesLeft-- <= 0) throw new Refusal();
    const initial = this.#byte();
    if (initial === NULL) return null;
    if (initial === TRUE || initial === FALSE) return initial === TRUE;
    if (initial === FLOAT64) return this.#float();
    const argument = this.#argument(initial & 31);
    switch (initial >> 5) {
      case UNSIGNED:
        return argument;
      case NEGATIVE:
        return this.#negative(argument);
      case TEXT:
        return this.#text(argument);
      case ARRAY:
        return this.#array(argument, depth);
      case MAP:
        return this.#map(argument, depth);
      default:
        throw new Refusal();
    }
  }

  #array(length: number, depth: number): Json {
    this.#expect(length, depth);
    const array: Json[] = [];
    for (let i = 0; i < length; i++) array.push(this.value(depth - 1));
    return array;
  }

  #map(length: number, depth: number): Json {
    this.#expect(2 * length, depth);
    const entries: [string, Json][] = [];
    let previous: Uint8Array | undefined;
    for (let i = 0; i < length; i++) {
      const initial = this.#byte();
      if (initial >> 5 !== TEXT) throw new Refusal();
      const size = this.#argument(initial & 31);
      const from = this.#at;
      const name = this.#text(size);
      const bytes = this.#bytes.subarray(from, from + size);
      if (previous !== undefined && compareKeys(previous, bytes) >= 0) throw new Refusal();
      previous = bytes;
      entries.push([name, this.value(depth - 1)]);
    }
    return Object.fromEntries(entries);
  }

  /** Rejects a container that cannot fit in the remaining input, before allocating for it. */
  #expect(values: number, depth: number): void {
    const isTooMuch = values > this.#bytes.length - this.#at || values > this.#valuesLeft;
    if (isTooMuch || depth <= 0) throw new Refusal();
  }

  #text(size: number): string {
    const end = this.#at + size;
    if (end > this.#bytes.length) throw new Refusal();
    const bytes = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    const text = fromUtf8(bytes);
    if (text === undefined) throw new Refusal();
    return text;
  }

  #negative(argument: number): number {
    const number = -1 - argument;
    if (!Number.isSafeInteger(number)) throw new Refusal();
    return number;
  }

  /** Rejects safe integers (which have their own encoding), infinities, NaN and minus zero. */
  #float(): number {
    this.#need(8);
    const number = this.#view.getFloat64(this.#at);
    this.#at += 8;
    if (!Number.isFinite(number) || Number.isSafeInteger(number)) throw new Refusal();
    return number;
  }

  /** §4.2.1: the shortest form only, and definite lengths only. */
  #argument(info: number): number {
    if (info < 24) return info;
    if (info > 27) throw new Refusal();
    const size = 1 << (info - 24);
    this.#need(size);
    let argument = 0;
    for (let i = 0; i < size; i++) argument = argument * 256 + this.#byte();
    const least = info === 24 ? 24 : 2 ** (4 * size);
    if (argument < least || argument > Number.MAX_SAFE_INTEGER) throw new Refusal();
    return argument;
  }

  #byte(): number {
    this.#need(1);
    return this.#bytes[this.#at++]!;
  }

  #need(bytes: number): void {
    if (this.#at + bytes > this.#bytes.length) throw new Refusal();
  }
}

/** Orders text keys by their encodings: shorter first, then bytewise. */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  if (a.length !== b.length) return a.length - b.length;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return 0;
}
