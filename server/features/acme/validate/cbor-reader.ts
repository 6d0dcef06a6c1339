// Parses the CBOR (RFC 8949) of attestation objects: integers, text, bytes, arrays and maps with
// text keys, all of definite length. Keys may be in any order, since not all devices sort them.
// Invariant: nothing is allocated for a declared length unless that many bytes are present.
// Never here: floats, tags, messages between nodes (io/peer/channel/cbor.ts, which is canonical).

import { fromUtf8 } from '../../../../core/lib/bytes.ts';

export type CborValue =
  | boolean
  | null
  | number
  | string
  | Uint8Array
  | readonly CborValue[]
  | CborMap;
export type CborMap = ReadonlyMap<string, CborValue>;

/** A real attestation is three levels deep and has about twenty values. */
const MAX_DEPTH = 8;
const MAX_VALUES = 256;

const SIMPLE: ReadonlyMap<number, CborValue> = new Map<number, CborValue>([
  [0xf4, false],
  [0xf5, true],
  [0xf6, null],
]);

/** The message completes "… is not CBOR: ". */
export class CborError extends Error {
  override readonly name = 'CborError';
}

/** Parses exactly one value. Throws CborError. */
export function readCbor(bytes: Uint8Array): CborValue {
  const reader = new Reader(bytes);
  const value = reader.value(MAX_DEPTH);
  if (!reader.isAtEnd) throw new CborError('it has trailing data');
  return value;
}

class Reader {
  readonly #bytes: Uint8Array;
  #at = 0;
  #valuesLeft = MAX_VALUES;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  value(depth: number): CborValue {
    if (this.#valuesLeft-- <= 0) throw new CborError(`it has more than ${MAX_VALUES} values`);
    if (depth === 0) throw new CborError('it is nested too deeply');
    const initial = this.#take(1)[0]!;
    const simple = SIMPLE.get(initial);
    if (simple !== undefined) return simple;
    const major = initial >> 5;
    if (major > 5) throw new CborError(`it has a value of unsupported major type ${major}`);
    const argument = this.#argument(initial & 31);
    switch (major) {
      case 0:
        return argument;
      case 1:
        return -1 - argument;
      case 2:
        return this.#take(argument);
      case 3:
        return fromUtf8(this.#take(argument)) ?? fail('a text string is not UTF-8');
      case 4:
        return this.#array(argument, depth - 1);
      default:
        return this.#map(argument, depth - 1);
    }
  }

  #array(length: number, depth: number): readonly CborValue[] {
    const members: CborValue[] = [];
    while (members.length < length) members.push(this.value(depth));
    return members;
  }

  #map(size: number, depth: number): CborMap {
    const members = new Map<string, CborValue>();
    while (members.size < size) {
      const key = this.value(depth);
      if (typeof key !== 'string') throw new CborError('a map key is not a text string');
      if (members.has(key)) throw new CborError('a map has a duplicate key');
      members.set(key, this.value(depth));
    }
    return members;
  }

  #argument(info: number): number {
    if (info < 24) return info;
    if (info > 27) throw new CborError('it has an indefinite length');
    const argument = this.#take(1 << (info - 24)).reduce((sum, byte) => sum * 256 + byte, 0);
    return Number.isSafeInteger(argument)
      ? argument
      : fail('it has an integer larger than 53 bits');
  }

  #take(length: number): Uint8Array {
    if (length > this.#bytes.length - this.#at) throw new CborError('it is truncated');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}

function fail(why: string): never {
  throw new CborError(why);
}
