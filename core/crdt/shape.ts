// Shapes describe the JSON in a register. Each one is both a validator and a TypeScript type.
// Invariant: an object may have members that its shape does not list, so a newer version can add some.

import { isJsonObject } from '../lib/json.ts';

/** A type guard for JSON from a peer. */
export type Shape<T> = (value: unknown) => value is T;
export type TypeOf<S> = S extends Shape<infer T> ? T : never;

type Members = { readonly [name: string]: Shape<unknown> };
type Optional<M> = { [K in keyof M]: undefined extends TypeOf<M[K]> ? K : never }[keyof M];
type ObjectOf<M> = { readonly [K in Exclude<keyof M, Optional<M>>]: TypeOf<M[K]> } & {
  readonly [K in Optional<M>]?: Exclude<TypeOf<M[K]>, undefined>;
};

const MAX_ITEMS = 1000;
const MAX_TEXT = 65_536;
/** The last millisecond of the year 9999, where RFC 3339 and X.509 end. */
const MAX_TIME_MS = 253_402_300_799_999;

/** Any string that fits its field. */
export const string = (value: unknown): value is string => typeof value === 'string';
export const text = (value: unknown): value is string => string(value) && value.length <= MAX_TEXT;
export const flag = (value: unknown): value is boolean => typeof value === 'boolean';
/** Unix ms. */
export const time = (value: unknown): value is number => count(value) && value <= MAX_TIME_MS;
/** The ID of a record. */
export const id: Shape<string> = matching(/^[!-~]{1,200}$/);
/** The hash of a key, in unpadded base64url. */
export const hash: Shape<string> = matching(/^[A-Za-z0-9_-]{1,64}$/);

export function count(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export function matching(pattern: RegExp): Shape<string> {
  return (value): value is string => string(value) && pattern.test(value);
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value): value is T | undefined => value === undefined || shape(value);
}

export function list<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is T[] => {
    return Array.isArray(value) && value.length <= MAX_ITEMS && value.every(shape);
  };
}

/** An object with any members, all of one shape. */
export function dictionary<T>(shape: Shape<T>): Shape<{ readonly [name: string]: T }> {
  return (value): value is { [name: string]: T } => {
    return isJsonObject(value) && Object.values(value).every(shape);
  };
}

export function object<M extends Members>(members: M): Shape<ObjectOf<M>> {
  const entries = Object.entries(members);
  return (value): value is ObjectOf<M> => {
    if (!isJsonObject(value)) return false;
    return entries.every(([name, shape]) => {
      return shape(Object.hasOwn(value, name) ? value[name] : undefined);
    });
  };
}
