// Reads optional members of request payloads (RFC 8555 §7). Statically typed clients send a type's
// zero value for an unset field, such as Go's zero time, so that counts as absent.
// Invariant: an empty list is never treated as absent, because it has a meaning.

import { fromBase64Url } from '../../../lib/bytes.ts';
import type { Json, JsonObject } from '../../../lib/json.ts';
import { parseTime } from '../../../lib/time.ts';
import { malformed, problem } from './problem.ts';

/** The zero of Go's time.Time and of .NET's DateTime. */
const ZERO_TIME = /^0001-01-01T00:00:00/;

const PEM = '-----BEGIN';

/** The member; undefined if it is absent or a zero value. */
export function optionalMember(payload: JsonObject, name: string): Json | undefined {
  const value = Object.hasOwn(payload, name) ? payload[name] : undefined;
  return isEmpty(value) ? undefined : value;
}

export function optionalString(payload: JsonObject, name: string): string | undefined {
  return optionalMember(payload, name) === undefined ? undefined : stringMember(payload, name);
}

/** For essential members: undefined only if it is absent, not if it is empty. */
export function stringMember(payload: JsonObject, name: string): string | undefined {
  const value = payload[name];
  if (value === undefined || typeof value === 'string') return value;
  throw malformed(`"${name}" must be a string`);
}

export function optionalBoolean(payload: JsonObject, name: string): boolean | undefined {
  const value = optionalMember(payload, name);
  if (value === undefined || typeof value === 'boolean') return value;
  throw malformed(`"${name}" must be true or false`);
}

/** Unix milliseconds. */
export function optionalTime(payload: JsonObject, name: string): number | undefined {
  const text = optionalString(payload, name);
  if (text === undefined) return undefined;
  const ms = parseTime(text);
  if (ms === undefined) throw malformed(`"${name}" is not an RFC 3339 time`);
  return ms;
}

/** Decodes a member that holds DER in unpadded base64url. The error points out PEM. */
export function derMember(text: string, name: 'csr' | 'certificate'): Uint8Array {
  const der = fromBase64Url(text);
  const start = der === undefined ? text : String.fromCharCode(...der.subarray(0, PEM.length));
  if (start.startsWith(PEM)) {
    const type = name === 'csr' ? 'badCSR' : 'malformed';
    throw problem(type, `"${name}" is PEM; send the DER inside it, in unpadded base64url`);
  }
  if (der !== undefined) return der;
  throw malformed(`"${name}" must be DER in unpadded base64url`);
}

function isEmpty(value: Json | undefined): boolean {
  if (typeof value === 'string') return value === '' || ZERO_TIME.test(value);
  if (typeof value !== 'object') return value === undefined;
  return value === null || (!Array.isArray(value) && Object.values(value).every(isEmpty));
}
