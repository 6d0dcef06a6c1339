// The TLS presentation language (RFC 8446 §3), as far as the log's structures need it: numbers in
// network byte order, and vectors behind their lengths.
// Invariant: what is read is in bounds, and a reader that has met its end says so instead of guessing.

import { assert } from '../lib/assert.ts';
import { concatBytes } from '../lib/bytes.ts';

/** A number of so many octets, at most six. */
export function uint(value: number, octets: number): Uint8Array {
  assert(Number.isSafeInteger(value) && 0 <= value && value < 256 ** octets, 'the number fits');
  const bytes = new Uint8Array(octets);
  for (let at = octets - 1, rest = value; at >= 0; at--, rest = Math.floor(rest / 256)) {
    bytes[at] = rest % 256;
  }
  return bytes;
}

/** Octets behind their length, which takes so many octets itself. */
export function vector(lengthOctets: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return concatBytes(uint(length, lengthOctets), ...parts);
}

/** Reads fields one after the other; undefined once the octets do not hold what is asked for. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#offset === this.#bytes.length;
  }

  octets(length: number): Uint8Array | undefined {
    const end = this.#offset + length;
    if (end > this.#bytes.length) return undefined;
    const octets = this.#bytes.subarray(this.#offset, end);
    this.#offset = end;
    return octets;
  }

  /** At most six octets: more would not be a safe number. */
  uint(octets: number): number | undefined {
    return this.octets(octets)?.reduce((sum, octet) => sum * 256 + octet, 0);
  }

  vector(lengthOctets: number): Uint8Array | undefined {
    const length = this.uint(lengthOctets);
    return length === undefined ? undefined : this.octets(length);
  }

  rest(): Uint8Array {
    return this.octets(this.#bytes.length - this.#offset)!;
  }
}
