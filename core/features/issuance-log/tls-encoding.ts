// The subset of the TLS presentation language (RFC 8446 §3) that the log needs: big-endian integers
// and length-prefixed vectors.
// Invariant: reads stay in bounds, and return undefined at the end of the input.

import { assert } from '../../lib/assert.ts';
import { concatBytes } from '../../lib/bytes.ts';

/** An unsigned integer of up to six bytes. */
export function uint(value: number, octets: number): Uint8Array {
  assert(
    Number.isSafeInteger(value) && 0 <= value && value < 256 ** octets,
    'the number must be an unsigned integer that fits its TLS field',
  );
  const bytes = new Uint8Array(octets);
  for (let at = octets - 1, rest = value; at >= 0; at--, rest = Math.floor(rest / 256)) {
    bytes[at] = rest % 256;
  }
  return bytes;
}

/** The parts, prefixed with their total length in `lengthOctets` bytes. */
export function vector(lengthOctets: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return concatBytes(uint(length, lengthOctets), ...parts);
}

/** Reads consecutive fields. Methods return undefined if the input is too short. */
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

  /** At most six bytes, to stay a safe integer. */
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
