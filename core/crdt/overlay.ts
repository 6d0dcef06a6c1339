// A copy-on-write map for large version vectors: a shared base with a few entries on top. The cost
// of a write or a message then depends on what changed, not on how many origins ever existed.
// Invariant: vectors and their layers are never mutated, and layering affects only performance.

import { LIMITS } from '../lib/limits.ts';
import type { Origin } from './record.ts';

type Entries = ReadonlyMap<Origin, number>;
type VectorEntry = readonly [origin: Origin, seq: number];

/** Caches the origins at which two bases differ. */
const DIFFERING_ORIGINS = new WeakMap<Entries, WeakMap<Entries, readonly Origin[]>>();

class Overlay implements Entries {
  readonly base: Entries;
  readonly top: Entries;
  readonly size: number;

  constructor(base: Entries, top: Entries) {
    this.base = base;
    this.top = top;
    let size = base.size;
    for (const origin of top.keys()) if (!base.has(origin)) size++;
    this.size = size;
  }

  get(origin: Origin): number | undefined {
    return this.top.get(origin) ?? this.base.get(origin);
  }

  has(origin: Origin): boolean {
    return this.top.has(origin) || this.base.has(origin);
  }

  *entries(): MapIterator<[Origin, number]> {
    for (const [origin, seq] of this.base) yield [origin, this.top.get(origin) ?? seq];
    for (const [origin, seq] of this.top) if (!this.base.has(origin)) yield [origin, seq];
  }

  *keys(): MapIterator<Origin> {
    for (const [origin] of this.entries()) yield origin;
  }

  *values(): MapIterator<number> {
    for (const [, seq] of this.entries()) yield seq;
  }

  [Symbol.iterator](): MapIterator<[Origin, number]> {
    return this.entries();
  }

  forEach(visit: (seq: number, origin: Origin, map: Entries) => void): void {
    for (const [origin, seq] of this.entries()) visit(seq, origin, this);
  }
}

/** The vector with these entries set. Zero removes an entry. */
export function withEntries(vector: Entries, changes: readonly VectorEntry[]): Entries {
  if (changes.length === 0) return vector;
  const [base, before] = layersOf(vector);
  const isFlat = base.size < LIMITS.overlayFromEntries || changes.some(([, seq]) => seq === 0);
  if (isFlat || changes.length > LIMITS.overlayEntries) return rebased(vector, changes);
  const top = new Map(before);
  for (const [origin, seq] of changes) top.set(origin, seq);
  if (top.size > LIMITS.overlayEntries) return rebased(vector, changes);
  return new Overlay(base, top);
}

function rebased(vector: Entries, changes: readonly VectorEntry[]): Entries {
  const all = new Map(vector);
  for (const [origin, seq] of changes) {
    if (seq === 0) all.delete(origin);
    else all.set(origin, seq);
  }
  return all;
}

/**
 * The only origins at which `a` and `b` can differ, possibly with duplicates. Undefined for small
 * vectors, which the caller compares entry by entry.
 */
export function differingOrigins(a: Entries, b: Entries): readonly Origin[] | undefined {
  if (a.size < LIMITS.overlayFromEntries || b.size < LIMITS.overlayFromEntries) return undefined;
  const [below, ours] = layersOf(a);
  const [beneath, theirs] = layersOf(b);
  const origins = below === beneath ? [] : differingBaseOrigins(below, beneath);
  if (ours.size + theirs.size === 0) return origins;
  return [...origins, ...ours.keys(), ...theirs.keys()];
}

function differingBaseOrigins(a: Entries, b: Entries): readonly Origin[] {
  const known = DIFFERING_ORIGINS.get(a)?.get(b) ?? DIFFERING_ORIGINS.get(b)?.get(a);
  if (known !== undefined) return known;
  const origins: Origin[] = [];
  for (const [origin, seq] of a) if (b.get(origin) !== seq) origins.push(origin);
  for (const origin of b.keys()) if (!a.has(origin)) origins.push(origin);
  DIFFERING_ORIGINS.getOrInsert(a, new WeakMap()).set(b, origins);
  return origins;
}

const NOTHING: Entries = new Map();

function layersOf(vector: Entries): readonly [base: Entries, top: Entries] {
  return vector instanceof Overlay ? [vector.base, vector.top] : [vector, NOTHING];
}
