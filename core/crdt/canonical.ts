// Canonical JSON. Members are sorted by code unit, numbers use the ECMAScript format (RFC 8785
// §3.2), and there is no white space.
// Invariant: two values have the same text exactly when they have the same content; -0 equals 0.
// Never here: parsing, or the meaning of the content.

import type { Json, JsonObject } from '../lib/json.ts';

/** Size limits for JSON from a peer. */
export interface JsonBounds {
  /** UTF-16 code units of all strings and member names, plus one for each other value. */
  readonly size: number;
  readonly depth: number;
}

/** Canonical texts that were computed for the digest, cached until the fields are stored. */
const TEXTS = new WeakMap<JsonObject, string>();

/** The canonical text of a value. */
export function canonical(json: Json): string {
  if (isOrdered(json)) return JSON.stringify(json);
  if (Array.isArray(json)) return `[${json.map(canonical).join(',')}]`;
  const object = json as JsonObject;
  const names = Object.keys(object).sort(compareText);
  return `{${names.map((name) => `${JSON.stringify(name)}:${canonical(object[name]!)}`).join(',')}}`;
}

/** The canonical text of a record's fields, cached for `takeFieldsText`. */
export function fieldsText(fields: JsonObject): string {
  return TEXTS.getOrInsertComputed(fields, canonical);
}

/** The fields as JSON for storage. Uses and evicts the cached canonical text, if any. */
export function takeFieldsText(fields: JsonObject): string {
  const text = TEXTS.get(fields);
  if (text === undefined) return JSON.stringify(fields);
  TEXTS.delete(fields);
  return text;
}

/** The same content with sorted members. Returns `json` itself if it is already sorted. */
export function inOrder<T extends Json>(json: T): T {
  return isOrdered(json) ? json : (ordered(json) as T);
}

function ordered(json: Json): Json {
  if (typeof json !== 'object' || json === null) return json;
  if (Array.isArray(json)) return json.map(inOrder);
  const object = json as JsonObject;
  const names = Object.keys(object).sort(compareText);
  return Object.fromEntries(names.map((name) => [name, inOrder(object[name]!)]));
}

/** True if every object has its members in order, so that `JSON.stringify` is canonical. */
function isOrdered(json: Json): boolean {
  if (typeof json !== 'object' || json === null) return true;
  if (Array.isArray(json)) {
    for (let i = 0; i < json.length; i++) if (!isOrdered(json[i]!)) return false;
    return true;
  }
  const object = json as JsonObject;
  let previous: string | undefined;
  for (const name in object) {
    if (previous !== undefined && name <= previous) return false;
    if (!isOrdered(object[name]!)) return false;
    previous = name;
  }
  return true;
}

/** A total order on values, by the code units of their canonical texts. */
export function compareJson(a: Json, b: Json): number {
  return sameJson(a, b) ? 0 : compareText(canonical(a), canonical(b));
}

/** Deep equality. */
export function sameJson(a: Json, b: Json): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (!sameJson(a[i]!, b[i]!)) return false;
    return true;
  }
  const left = a as JsonObject;
  const right = b as JsonObject;
  const names = Object.keys(left);
  if (names.length !== Object.keys(right).length) return false;
  for (const name of names) {
    if (!Object.hasOwn(right, name) || !sameJson(left[name]!, right[name]!)) return false;
  }
  return true;
}

/** Compares by code unit: -1, 0 or 1. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Whether a value is JSON within the bounds: finite numbers, well-formed strings, plain arrays and
 * objects, and no member named `__proto__`.
 */
export function isJson(value: unknown, bounds: JsonBounds): value is Json {
  return measure(value, bounds.size, bounds.depth) >= 0;
}

/** A cheap estimate of a value's size on the wire, in bytes. Never zero. */
export function estimateSize(json: Json): number {
  if (typeof json === 'string') return json.length + 3;
  if (typeof json !== 'object' || json === null) return 9;
  let size = 3;
  if (Array.isArray(json)) {
    for (let i = 0; i < json.length; i++) size += 1 + estimateSize(json[i]!);
    return size;
  }
  const object = json as JsonObject;
  for (const name in object) size += name.length + 2 + estimateSize(object[name]!);
  return size;
}

/** `remaining` minus the size of the value; negative if it is not JSON or does not fit. */
function measure(value: unknown, remaining: number, depth: number): number {
  if (value === null || typeof value === 'boolean') return remaining - 1;
  if (typeof value === 'number') return Number.isFinite(value) ? remaining - 1 : -1;
  if (typeof value === 'string') return value.isWellFormed() ? remaining - 1 - value.length : -1;
  if (typeof value !== 'object' || depth === 0) return -1;
  let left = remaining - 1;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && left >= 0; i++) left = measure(value[i], left, depth - 1);
    return left;
  }
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return -1;
  // A plain object inherits no enumerable members.
  for (const name in value) {
    if (left < 0 || name === '__proto__' || !name.isWellFormed()) return -1;
    left = measure((value as { [member: string]: unknown })[name], left - name.length, depth - 1);
  }
  return left;
}
