// Parses the CBOR (RFC 8949) of attestation objects: integers, text, bytes, arrays and maps with
// text keys, all of definite length. Keys may be in any order, since not all devices sort them.
// Invariant: decoding stops after `MAX_VALUES` values, which also bounds its recursion.
// Never here: floats, tags, messages between nodes (io/peer/channel/cbor.ts, which is canonical).

import type { DecodeOptions, Token } from 'cborg';
import { errorMessage } from '../../../../core/lib/errors.ts';

// The bundle would hoist a static import, and every command would then load the library.
const cborg = await import('cborg');

export type CborValue =
  boolean | null | number | string | Uint8Array | readonly CborValue[] | CborMap;
export type CborMap = ReadonlyMap<string, CborValue>;

/** A real attestation is three levels deep and has about twenty values. */
const MAX_DEPTH = 8;
const MAX_VALUES = 256;

const DECODING: DecodeOptions = {
  useMaps: true,
  rejectDuplicateMapKeys: true,
  rejectInvalidUtf8: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: false,
};

/** The message completes "… is not valid CBOR: ". */
export class CborError extends Error {
  override readonly name = 'CborError';
}

/** Parses exactly one value. Throws CborError. */
export function readCbor(bytes: Uint8Array): CborValue {
  try {
    const tokenizer = new BoundedTokenizer(bytes, DECODING);
    const value: CborValue = cborg.decode(bytes, { ...DECODING, tokenizer });
    checkStructure(value, MAX_DEPTH);
    return value;
  } catch (error) {
    throw new CborError(errorMessage(error).replace('CBOR decode error: ', ''));
  }
}

class BoundedTokenizer extends cborg.Tokenizer {
  #values = 0;

  override next(): Token {
    if (++this.#values > MAX_VALUES) throw new Error(`it has more than ${MAX_VALUES} values`);
    const token = super.next();
    if (token.type === cborg.Type.float) throw new Error('floats are not supported');
    return token;
  }
}

function checkStructure(value: CborValue, depth: number): void {
  if (depth === 0) throw new Error('it is nested too deeply');
  if (value instanceof Map && [...value.keys()].some((key) => typeof key !== 'string')) {
    throw new Error('a map key is not a text string');
  }
  if (value instanceof Map || Array.isArray(value)) {
    for (const member of value.values()) checkStructure(member, depth - 1);
  }
}
