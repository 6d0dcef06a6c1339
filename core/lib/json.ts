// Parses untrusted JSON (RFC 8259) as strictly as I-JSON requires (RFC 7493 §2.1–2.3). JSON.parse
// alone would silently keep the last of two members with the same name.
// Invariant: every database and peer can store the result unchanged. It has no duplicate names,
// infinite numbers, NULs or lone surrogates, and stays within the depth limit.

import { orUndefined } from './errors.ts';
import type { Explanation } from './explanation.ts';

/** A parsed value, or the error message for the client. */
export type Reading<T> = { readonly ok: true; readonly value: T } | FailedReading;

export interface FailedReading {
  readonly ok: false;
  readonly reason: string;
  /** The parts of `reason`, if it includes a fix. */
  readonly explanation?: Explanation;
}

/** Plain JSON data. Binary content is represented as base64 text. */
export type Json =
  null | boolean | number | string | readonly Json[] | { readonly [member: string]: Json };

export type JsonObject = { readonly [member: string]: Json };

const QUOTE = 0x22;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
/** NUL, which PostgreSQL cannot store, and lone surrogates, which UTF-8 cannot encode. */
const UNSTORABLE = /\0|\p{Surrogate}/u;

/** The text with U+FFFD in place of each character that cannot be stored. */
export function toStorable(text: string): string {
  return text.split(UNSTORABLE).join('\uFFFD');
}

/** Parses JSON whose arrays and objects nest at most `maxDepth` deep. */
export function readJson(text: string, maxDepth: number): Reading<Json> {
  const { colons, depth } = survey(text);
  if (depth > maxDepth) return bad(`is nested deeper than ${maxDepth} levels`);
  const value = parseJson(text);
  if (value === undefined) return bad('is not valid JSON');
  const members = countMembers(value);
  if (Number.isNaN(members)) return bad('has a number too large to represent');
  // Each member has one colon outside strings, so the counts differ if JSON.parse dropped one.
  if (colons !== members) return bad('has a duplicate member name');
  if (text.includes('\\u') && !isStorable(value)) {
    return bad('has a NUL character or an unpaired surrogate in a string');
  }
  return { ok: true, value };
}

/** `JSON.parse`, but undefined for invalid text. Use `readJson` for input that will be stored. */
export function parseJson(text: string): Json | undefined {
  return orUndefined(() => JSON.parse(text));
}

/** Looks up a key that may come from outside: `table[key]` would also find "constructor". */
export function ownValue<T>(table: { readonly [key: string]: T }, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

/** True for an object that is neither null nor an array. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Counts the colons outside strings and the deepest nesting. Meaningful only for valid JSON. */
function survey(text: string): { readonly colons: number; readonly depth: number } {
  let colons = 0;
  let level = 0;
  let depth = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === QUOTE) i = endOfString(text, i);
    else if (code === COLON) colons++;
    else if (code === 0x5b || code === 0x7b) depth = Math.max(depth, ++level);
    else if (code === 0x5d || code === 0x7d) level--;
  }
  return { colons, depth };
}

/** Index of the quote that closes the string opened at `start`, or the text's end. */
function endOfString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (end !== -1) {
    let backslashes = 0;
    while (text.charCodeAt(end - 1 - backslashes) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return end;
    end = text.indexOf('"', end + 1);
  }
  return text.length;
}

/** Counts the members of all nested objects; NaN if the value holds an infinite number. */
function countMembers(value: Json): number {
  if (typeof value === 'number') return Number.isFinite(value) ? 0 : Number.NaN;
  if (typeof value !== 'object' || value === null) return 0;
  const inner = Object.values(value);
  let count = Array.isArray(value) ? 0 : inner.length;
  for (const entry of inner) count += countMembers(entry);
  return count;
}

function isStorable(value: Json): boolean {
  if (typeof value === 'string') return !UNSTORABLE.test(value);
  if (typeof value !== 'object' || value === null) return true;
  return Object.entries(value).every(([name, entry]) => isStorable(name) && isStorable(entry));
}

/** A failed `Reading`. */
export function bad(reason: string): { readonly ok: false; readonly reason: string } {
  return { ok: false, reason };
}

/** Left unescaped by JSON but interpreted by terminals: C1, line separators, bidi controls. */
const TERMINAL_CONTROLS = /[\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** Makes JSON text safe to display, without changing its value. */
export function escapeControls(json: string): string {
  return json.replace(
    TERMINAL_CONTROLS,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
