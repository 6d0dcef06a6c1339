// Version vectors: for each origin, how many of its writes a node has seen. A missing origin counts
// as zero. There is one entry for each incarnation that ever wrote, however many records exist.
// Invariant: a vector is never mutated, and its encoding is sorted, so it has only one.

import type { Json } from '../lib/json.ts';
import { compareText } from './canonical.ts';
import { differingOrigins, withEntries } from './overlay.ts';
import type { Dot, Origin } from './record.ts';

export type VersionVector = ReadonlyMap<Origin, number>;

export const EMPTY_VECTOR: VersionVector = new Map();

/** A changed entry. Zero means that the origin has no entry. */
export type Difference = readonly [origin: Origin, seq: number];

/**
 * The most entries in a peer's vector, about 3 MB in full. Ten nodes that restart daily add 3,650 a
 * year, and a node in a crash loop adds 288 a day. A higher limit would make a node that joins take
 * more than minutes.
 */
export const MAX_ORIGINS = 65_536;

/** Caches both directions of the encoding, because an idle cluster resends the same vector. */
const WRITTEN = new WeakMap<VersionVector, readonly Json[]>();
const READ = new WeakMap<object, VersionVector>();

const ORIGIN = /^[A-Za-z0-9_-]{1,64}\.[A-Za-z0-9_-]{1,32}$/;

/** True if the vector has seen this write. */
export function covers(vector: VersionVector, dot: Dot): boolean {
  return dot.seq <= (vector.get(dot.origin) ?? 0);
}

/** True if `above` has seen everything that `below` has. */
export function coversAll(above: VersionVector, below: VersionVector): boolean {
  if (above === below) return true;
  const origins = differingOrigins(above, below);
  if (origins !== undefined) {
    return origins.every((origin) => (below.get(origin) ?? 0) <= (above.get(origin) ?? 0));
  }
  for (const [origin, seq] of below) if (seq > (above.get(origin) ?? 0)) return false;
  return true;
}

/**
 * The least vector that covers both, ignoring `b`'s entry for `but`. Returns `a` itself if it
 * already covers `b`.
 */
export function joinVectors(a: VersionVector, b: VersionVector, but?: Origin): VersionVector {
  if (coversAll(a, b)) return a;
  return withEntries(
    a,
    gains(b, a).filter(([origin]) => origin !== but),
  );
}

/** The greatest vector that both cover. */
export function meetVectors(a: VersionVector, b: VersionVector): VersionVector {
  const common = [...a].map(
    ([origin, seq]) => [origin, Math.min(seq, b.get(origin) ?? 0)] as const,
  );
  return new Map(common.filter(([, seq]) => seq > 0));
}

/** The vector, advanced to cover this dot. */
export function withDot(vector: VersionVector, dot: Dot): VersionVector {
  return covers(vector, dot) ? vector : withEntries(vector, [[dot.origin, dot.seq]]);
}

export function entriesAhead(vector: VersionVector, seen: VersionVector): VersionVector {
  return new Map(gains(vector, seen));
}

/** True if `vector` has writes of any incarnation of `node` that `seen` lacks. */
export function hasUnseenWrites(node: string, vector: VersionVector, seen: VersionVector): boolean {
  return gains(vector, seen).some(([origin]) => origin.startsWith(`${node}.`));
}

function gains(vector: VersionVector, seen: VersionVector): readonly Difference[] {
  const origins = differingOrigins(vector, seen);
  const entries = origins?.map((origin) => [origin, vector.get(origin) ?? 0] as const) ?? [
    ...vector,
  ];
  return entries.filter(([origin, seq]) => seq > (seen.get(origin) ?? 0));
}

/** How many writes a vector covers. */
export function countWrites(vector: VersionVector): number {
  let count = 0;
  for (const seq of vector.values()) count += seq;
  return count;
}

/** How many writes `vector` covers and `other` does not. */
export function countWritesAhead(vector: VersionVector, other: VersionVector): number {
  let writes = 0;
  for (const [origin, seq] of entriesAhead(vector, other)) writes += seq - (other.get(origin) ?? 0);
  return writes;
}

export function sameVector(a: VersionVector, b: VersionVector): boolean {
  return coversAll(a, b) && coversAll(b, a);
}

/**
 * The entries in which `vector` differs from `base`, sorted by origin, with zero for a missing one.
 * Undefined if there are more than `max`.
 */
export function differences(
  vector: VersionVector,
  base: VersionVector,
  max: number,
): readonly Difference[] | undefined {
  if (vector === base) return [];
  const origins = differingOrigins(vector, base) ?? [...vector.keys(), ...base.keys()];
  const found = new Map<Origin, number>();
  for (const origin of origins) {
    const seq = vector.get(origin) ?? 0;
    if (seq !== (base.get(origin) ?? 0) && found.set(origin, seq).size > max) return undefined;
  }
  return [...found].sort(([a], [b]) => compareText(a, b));
}

/** The wire form: `[[origin, seq], …]`, sorted by origin. */
export function vectorToJson(vector: VersionVector): Json {
  let json = WRITTEN.get(vector);
  if (json === undefined) {
    json = [...vector].filter(([, seq]) => seq > 0).sort(([a], [b]) => compareText(a, b));
    WRITTEN.set(vector, json);
    READ.set(json, vector);
  }
  return json;
}

/** The inverse of `vectorToJson`; undefined for any other form. */
export function vectorFromJson(json: unknown): VersionVector | undefined {
  if (!Array.isArray(json) || json.length > MAX_ORIGINS) return undefined;
  const known = READ.get(json);
  if (known !== undefined) return known;
  const vector = readVector(json);
  if (vector !== undefined) READ.set(json, vector);
  return vector;
}

function readVector(json: readonly unknown[]): VersionVector | undefined {
  const entries = readEntries(json, 1);
  return entries && new Map(entries);
}

/** Parses the output of `differences`; undefined for any other form. */
export function differencesFromJson(json: unknown): readonly Difference[] | undefined {
  return Array.isArray(json) && json.length <= MAX_ORIGINS ? readEntries(json, 0) : undefined;
}

function readEntries(json: readonly unknown[], min: 0 | 1): readonly Difference[] | undefined {
  let previous = '';
  for (const entry of json) {
    if (!Array.isArray(entry) || entry.length !== 2) return undefined;
    const [origin, seq] = entry as readonly unknown[];
    if (!isOrigin(origin) || origin <= previous) return undefined;
    if (!isSeq(seq) && !(min === 0 && seq === 0)) return undefined;
    previous = origin;
  }
  return json as readonly Difference[];
}

export function isVectorJson(json: unknown): json is Json {
  return vectorFromJson(json) !== undefined;
}

/** True for `<node id>.<incarnation>`. */
export function isOrigin(json: unknown): json is Origin {
  return typeof json === 'string' && ORIGIN.test(json);
}

/** True for a valid sequence number. */
export function isSeq(json: unknown): json is number {
  return Number.isSafeInteger(json) && (json as number) > 0;
}

/** `<origin>:<seq>`, the dot as a string. */
export function dotText(dot: Dot): string {
  return `${dot.origin}:${dot.seq}`;
}

/** The inverse of `dotText`; undefined if the text is malformed. */
export function dotFromText(text: unknown): Dot | undefined {
  if (typeof text !== 'string') return undefined;
  const colon = text.indexOf(':');
  const origin = text.slice(0, colon);
  const seq = Number(text.slice(colon + 1));
  const dot = { origin, seq };
  return isOrigin(origin) && isSeq(seq) && dotText(dot) === text ? dot : undefined;
}
