// The join-semilattices that fields can have. Each has a commutative, associative and idempotent
// join, the matching order (a ≤ b exactly when their join is b), and a validator for peer input.
// Invariant: a join never invents content, and stays within any bounds that both of its inputs
// meet. So a merge never produces a value that peers reject.
// Never here: the meaning of a field, or any clock.

import { assert } from '../lib/assert.ts';
import { isJsonObject, type Json } from '../lib/json.ts';
import { compareJson, compareText, isJson, sameJson } from './canonical.ts';
import { isTimestamp, type Timestamp } from './hlc.ts';
import { count as isCount } from './shape.ts';

/** `join` and `leq` expect values that have passed `validate`. */
export interface Lattice {
  join(a: Json, b: Json): Json;
  leq(a: Json, b: Json): boolean;
  validate(json: unknown): json is Json;
}

/** A first-writer-wins register, for values that are decided once. */
export type First<T = Json> = { readonly at: Timestamp; readonly value: T };

/** A last-writer-wins register. Each write has the version that it replaces, plus one. */
export type Last<T = Json> = First<T> & { readonly version: number };

/** A claim of ownership. The epoch is the fencing token. */
export type Lease = {
  readonly epoch: number;
  readonly claimedAt: Timestamp;
  readonly node: string;
  /** Incremented by the holder, so that other nodes see the lease change. */
  readonly renewals: number;
  /** The holder has finished, so any node may claim the next epoch at once. */
  readonly released: boolean;
};

/** The maximum size (in UTF-16 code units) and nesting depth of a field's value. */
export const FIELD_BOUNDS = { size: 131_072, depth: 16 } as const;

/** The same for a field that this version does not know. */
export const UNKNOWN_BOUNDS = { size: 16_384, depth: 16 } as const;

/** A larger set keeps only this many of its smallest members, which is still a lattice. */
export const MAX_SET_MEMBERS = 256;

const RANKED = /^[0-9]{3}:[a-z][a-z0-9-]{0,39}$/;

export const LATTICES = {
  /** An ordered enum: the value that comes later in the list wins. */
  status: (values: readonly string[]) =>
    chain(
      (json): json is Json => typeof json === 'string' && values.includes(json),
      (a, b) => values.indexOf(a as string) - values.indexOf(b as string),
    ),
  /**
   * An ordered enum whose values carry their rank, as in `020:processing`. The greatest text wins,
   * which is also how `opaque` merges it, so a node need not know the value or even the field.
   */
  ranked: chain((json): json is Json => typeof json === 'string' && RANKED.test(json), compareJson),
  /** The greatest integer. */
  max: chain(isCount, (a, b) => (a as number) - (b as number)),
  /** The least (at, canonical value). */
  first: chain(isFirst, (a, b) => -compareFirst(a as First, b as First)),
  /** The greatest (version, at, canonical value). */
  last: chain(isLast, (a, b) => compareLast(a as Last, b as Last)),
  /** The union, as a sorted array of strings. */
  set: {
    join: (a, b) => boundedUnion(a as readonly string[], b as readonly string[]),
    leq: (a, b) => sameJson(boundedUnion(a as readonly string[], b as readonly string[]), b),
    validate: isSet,
  } as Lattice,
  /** The highest epoch, then the earliest claim, the smaller node ID, release and renewals. */
  lease: chain(isLease, (a, b) => compareLease(a as Lease, b as Lease)),
  /**
   * For fields that this version does not know. The lattice is inferred from the value's shape
   * (integer, register, set or lease), so an older node joins most new fields as a newer one does.
   * Otherwise the greatest canonical text wins. Different shapes are ranked, never mixed.
   */
  opaque: {
    join: (a, b) => shaped(a, b, (lattice) => lattice.join(a, b), a, b),
    leq: (a, b) => shaped(a, b, (lattice) => lattice.leq(a, b), false, true),
    validate: (json): json is Json => isJson(json, UNKNOWN_BOUNDS),
  } as Lattice,
};

export function first<T extends Json>(at: Timestamp, value: T): First<T> {
  return { at, value };
}

/** A write that replaces `previous`, the field's current content if it has any. */
export function last<T extends Json>(previous: Json | undefined, at: Timestamp, value: T): Last<T> {
  const replaced = previous === undefined ? 0 : (previous as Last).version;
  // A greater version would be invalid. At the limit, the timestamp alone decides.
  return { version: Math.min(replaced + 1, Number.MAX_SAFE_INTEGER), at, value };
}

/** The value in a `first` or `last` register; undefined if there is no register. */
export function registerValue(register: Json | undefined): Json | undefined {
  return isJsonObject(register) ? register['value'] : undefined;
}

/** A claim of the epoch after `previous`. The caller decides whether it is allowed. */
export function claim(previous: Json | undefined, claimedAt: Timestamp, node: string): Lease {
  const epoch = previous === undefined ? 1 : (previous as Lease).epoch + 1;
  return {
    epoch: Math.min(epoch, Number.MAX_SAFE_INTEGER),
    claimedAt,
    node,
    renewals: 0,
    released: false,
  };
}

export function renewed(lease: Lease): Lease {
  assert(!lease.released, 'a released lease must be claimed again, not renewed');
  return { ...lease, renewals: Math.min(lease.renewals + 1, Number.MAX_SAFE_INTEGER) };
}

/** A release is final within its epoch. */
export function released(lease: Lease): Lease {
  return { ...lease, released: true };
}

/** A totally ordered lattice, whose join is the greater value. */
function chain(
  validate: (json: unknown) => json is Json,
  compare: (a: Json, b: Json) => number,
): Lattice {
  return {
    join: (a, b) => (compare(a, b) >= 0 ? a : b),
    leq: (a, b) => compare(a, b) <= 0,
    validate,
  };
}

function compareFirst(a: First, b: First): number {
  return compareText(a.at, b.at) || compareJson(a.value, b.value);
}

function compareLast(a: Last, b: Last): number {
  return a.version - b.version || compareText(a.at, b.at) || compareJson(a.value, b.value);
}

/**
 * Only the holder writes within one claim, and the release is its last write. Releasing the losing
 * claim of an epoch does not release the winning one.
 */
function compareLease(a: Lease, b: Lease): number {
  return (
    a.epoch - b.epoch ||
    compareText(b.claimedAt, a.claimedAt) ||
    compareText(b.node, a.node) ||
    Number(a.released) - Number(b.released) ||
    a.renewals - b.renewals
  );
}

/** The union, cut to its smallest members. A member that is cut can be in no later join either. */
export function boundedUnion(a: readonly string[], b: readonly string[]): readonly string[] {
  const union: string[] = [];
  for (let i = 0, k = 0; (i < a.length || k < b.length) && union.length < MAX_SET_MEMBERS;) {
    const order = i === a.length ? 1 : k === b.length ? -1 : compareText(a[i]!, b[k]!);
    union.push(order <= 0 ? a[i]! : b[k]!);
    if (order <= 0) i++;
    if (order >= 0) k++;
  }
  return union;
}

/** The shapes of opaque values, lowest rank first. A value that fits none ranks below all. */
function shapes(): readonly Lattice[] {
  return [LATTICES.max, LATTICES.set, LATTICES.first, LATTICES.last, LATTICES.lease];
}

/** Calls `same` if both values have one shape. Otherwise `ifA` or `ifB`, by the higher rank. */
function shaped<T>(a: Json, b: Json, same: (lattice: Lattice) => T, ifA: T, ifB: T): T {
  const rankA = shapes().findIndex((lattice) => lattice.validate(a));
  const rankB = shapes().findIndex((lattice) => lattice.validate(b));
  if (rankA !== rankB) return rankA > rankB ? ifA : ifB;
  return same(shapes()[rankA] ?? PLAIN);
}

const PLAIN: Lattice = chain((json): json is Json => isJson(json, FIELD_BOUNDS), compareJson);

function isSet(json: unknown): json is readonly string[] {
  if (!Array.isArray(json) || json.length > MAX_SET_MEMBERS || !isJson(json, FIELD_BOUNDS)) {
    return false;
  }
  const members: readonly Json[] = json;
  return members.every(
    (member, i) => typeof member === 'string' && (i === 0 || (members[i - 1] as string) < member),
  );
}

function isFirst(json: unknown): json is First {
  return hasExactly(json, ['at', 'value']) && isTimestamp(json['at']) && isJson(json, FIELD_BOUNDS);
}

function isLast(json: unknown): json is Last {
  return (
    hasExactly(json, ['at', 'value', 'version']) &&
    isTimestamp(json['at']) &&
    isCount(json['version']) &&
    json['version'] > 0 &&
    isJson(json, FIELD_BOUNDS)
  );
}

function isLease(json: unknown): json is Lease {
  return (
    hasExactly(json, ['claimedAt', 'epoch', 'node', 'released', 'renewals']) &&
    isTimestamp(json['claimedAt']) &&
    isCount(json['epoch']) &&
    json['epoch'] > 0 &&
    typeof json['node'] === 'string' &&
    /^[A-Za-z0-9_-]{1,64}$/.test(json['node']) &&
    typeof json['released'] === 'boolean' &&
    isCount(json['renewals'])
  );
}

function hasExactly(
  json: unknown,
  names: readonly string[],
): json is { readonly [member: string]: unknown } {
  if (!isJsonObject(json)) return false;
  const hasAll = names.every((name) => Object.hasOwn(json, name));
  return hasAll && Object.keys(json).length === names.length;
}
