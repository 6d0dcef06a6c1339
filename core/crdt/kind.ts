// Declares a kind of record. One declaration gives the lattice of each field, the validator for
// its records, and the TypeScript types for reading and writing them.
// Invariant: a released field never changes its lattice, because stored records and older nodes
// depend on it. Adding a kind or a field changes no stored record.

import { assert } from '../lib/assert.ts';
import type { Json } from '../lib/json.ts';
import type { Columns, SearchTerm } from './columns.ts';
import type { JournalRule } from './journal-rule.ts';
import {
  FIELD_BOUNDS,
  type First,
  LATTICES,
  type Last,
  type Lattice,
  type Lease,
  registerValue,
  UNKNOWN_BOUNDS,
} from './lattice.ts';
import type { Draft, Fields } from './record.ts';
import type { Shape } from './shape.ts';

/** `T` is the type of the value, and `Stored` that of the form in which it is written. */
export interface Field<T = unknown, Stored = unknown> {
  /** Never set: it only carries the type. */
  readonly written?: Stored;
  readonly lattice: Lattice;
  /** Extracts the value from its stored form. */
  readonly read: (stored: Json) => T;
  /** Validates that value. The lattice has already validated the form around it. */
  readonly shape?: Shape<T> | undefined;
  /** The most UTF-16 code units that it can take, where that is not negligible. */
  readonly maxSize: number;
  /** The values of a status, in order. */
  readonly values?: readonly string[];
  /** Those that only an earlier release writes: see `laterStatus`. */
  readonly retired?: readonly string[];
}

type Ranked<T extends string> = `${string}:${T}`;
/** The `version` member rules out `last` where `first` is meant. */
type FirstOnly<T> = First<T> & { readonly version?: never };

export interface RankedField<T extends string> extends Field<T, Ranked<T>> {
  /** The form in which to write a value. */
  readonly stored: (value: T) => Ranked<T>;
}

type FieldTable = { readonly [name: string]: Field };

export interface KindSpec<F extends FieldTable = FieldTable, R extends keyof F = keyof F> {
  readonly fields: F;
  /** Fields that every version of a record has. */
  readonly required?: readonly R[];
  /** What a restore must not undo. `never`: losing a version gives nothing back, and is not reported. */
  readonly journal: JournalRule | 'never';
  /** A rule that involves the ID or several fields. It must hold for any join of valid records. */
  readonly isValid?: (record: Draft) => boolean;
  /** Records can be deleted, which leaves a tombstone. An ID is never reused after that. */
  readonly isDeletable?: true;
  /** Every node drops a record after this time (Unix ms), without a tombstone. It never changes. */
  readonly expiresMs?: (fields: Fields) => number | undefined;
  /** A record is removed once the pruning watermark has passed this time: see pruning.ts. */
  readonly prunableMs?: (fields: Fields) => number | undefined;
  /** Records that are sent ahead of bulk data, because they are small and others wait for them. */
  readonly isUrgent?: true | ((fields: Fields) => boolean);
  /** Often looked up when absent. Even a single node then keeps a Bloom filter of the keys. */
  readonly isFiltered?: true;
  /** The name under which these records are counted in the log after the initial sync. */
  readonly countedAs?: string;
  /** What the database indexes. The `state` column defaults to the `status` field. */
  readonly columns?: (fields: Fields) => Omit<Columns, 'state'>;
  readonly state?: (fields: Fields) => string | undefined;
  /** Its entries in the search index. */
  readonly terms?: (fields: Fields) => readonly SearchTerm[];
  /** Whether an earlier version may have had other terms. The store then reads it to delete them. */
  readonly mayDropTerms?: (fields: Fields) => boolean;
}

export interface Kind extends KindSpec {
  readonly name: string;
}

type ValueIn<F> = F extends Field<infer T> ? T : never;
/** The type of a field's value: `Value<typeof ORDER, 'made'>`. */
export type Value<K extends Kind, N extends keyof K['fields']> = ValueIn<K['fields'][N]>;

/** A write of some fields of a kind: `Patch<typeof ORDER>`. */
export type Patch<K extends Kind> = {
  readonly [N in keyof K['fields']]?: Exclude<K['fields'][N]['written'], undefined>;
};
/** The first write of a record, which must have the required fields. */
export type Initial<K extends Kind> = Patch<K> &
  Required<Pick<Patch<K>, NonNullable<K['required']>[number]>>;

export interface TypedKind<F extends FieldTable, R extends keyof F & string> extends Kind {
  readonly fields: F;
  readonly required?: readonly R[];
  /** The value of a field; undefined if it is not set. */
  read<N extends keyof F & string>(
    record: Pick<Draft, 'fields'>,
    name: N,
  ): ValueIn<F[N]> | (N extends R ? never : undefined);
  /** A field in its stored form, such as a register with its timestamp and version. */
  stored<N extends keyof F & string>(
    record: Pick<Draft, 'fields'> | undefined,
    name: N,
  ): (F[N]['written'] & Json) | undefined;
}

/** The kinds of field. lattice.ts defines how each one merges. */
export const field = {
  /** A first-writer-wins register. */
  first: <T = Json>(shape?: Shape<T>) => register<T, FirstOnly<T>>(LATTICES.first, shape),
  /** A last-writer-wins register. */
  last: <T = Json>(shape?: Shape<T>) => register<T, Last<T>>(LATTICES.last, shape),
  /**
   * A status that only moves up in rank (0 to 999). Leave gaps: a later version may add values, and
   * this one reads each of those as the nearest value below it, or else as the lowest.
   */
  ranked: <T extends string>(ranks: { readonly [value in T]: number }): RankedField<T> => {
    const stored = (value: T): Ranked<T> => `${String(ranks[value]).padStart(3, '0')}:${value}`;
    const names = (Object.keys(ranks) as T[]).sort((a, b) => ranks[a] - ranks[b]);
    const values = names.map(stored);
    assert(
      values.length > 0 && values.every(LATTICES.ranked.validate),
      'a ranked field must have at least one value, valid value names, and ranks from 0 to 999',
    );
    assert(
      new Set(Object.values(ranks)).size === names.length,
      'each value of a ranked field must have its own rank',
    );
    const read = (json: Json): T => {
      return names.findLast((name) => LATTICES.ranked.leq(stored(name), json)) ?? names[0]!;
    };
    return { lattice: LATTICES.ranked, read, maxSize: 0, values, stored };
  },
  /** A released status, stored without its rank. It only moves towards the last of these values. */
  status: <T extends string>(...values: readonly T[]) =>
    ({ ...plain<T>(LATTICES.status(values)), values }) as Field<T, T>,
  /**
   * A released status that an earlier release does not know. That release keeps the greater text, so `values` must
   * be in alphabetical order. `retired` values rank above them, and are accepted but never written.
   */
  laterStatus: <T extends string, R extends string = never>(
    values: readonly T[],
    ...retired: readonly R[]
  ) => {
    const isSorted = values.every((value, at) => at === 0 || values[at - 1]! < value);
    assert(
      isSorted,
      'the values of this status must be sorted, because older nodes merge it as text',
    );
    const all = [...values, ...retired];
    return { ...plain<T>(LATTICES.status(all)), values: all, retired } as Field<T | R, T>;
  },
  max: plain<number>(LATTICES.max),
  set: plain<readonly string[]>(LATTICES.set, FIELD_BOUNDS.size),
  lease: plain<Lease>(LATTICES.lease),
  /** A register with the size limit and merge rule that older nodes apply to unknown fields. */
  opaque: <T = Json>(shape?: Shape<T>) =>
    register<T, First<T>>(LATTICES.opaque, shape, UNKNOWN_BOUNDS.size),
} as const;

/** `born` is the creation dot. It tells a deleted record from a new one once the tombstone is gone. */
const TOMBSTONE_FIELDS = { deleted: field.first(), born: field.opaque() };

export function kind<F extends FieldTable, R extends keyof F & string = never>(
  name: string,
  spec: KindSpec<F, R>,
): TypedKind<F, R> {
  const fields = spec.isDeletable ? { ...spec.fields, ...TOMBSTONE_FIELDS } : spec.fields;
  const read = (record: Pick<Draft, 'fields'>, field: string): never => {
    const stored = record.fields[field];
    return (stored === undefined ? undefined : fields[field]!.read(stored)) as never;
  };
  return { ...spec, name, fields, read, stored: (record, field) => record?.fields[field] };
}

function register<T, Stored>(
  lattice: Lattice,
  shape?: Shape<T>,
  maxSize: number = FIELD_BOUNDS.size,
): Field<T, Stored> {
  return { lattice, read: registerValue as (stored: Json) => T, shape, maxSize };
}

function plain<T>(lattice: Lattice, maxSize = 0): Field<T, T> {
  return { lattice, read: (stored) => stored as T, maxSize };
}
