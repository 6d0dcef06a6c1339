// A schema answers questions about records from a list of kinds. It is the only way in which
// replication learns anything about the application.
// Invariant: unknown kinds and fields are accepted within bounds and merged by their form, so an
// older node stores and forwards what a newer one writes. A new status must therefore be declared
// with `field.ranked`.

import { assert } from '../lib/assert.ts';
import { compareText } from './canonical.ts';
import type { Columns, Selection } from './columns.ts';
import type { Field, Kind } from './kind.ts';
import { LATTICES, type Lattice, UNKNOWN_BOUNDS } from './lattice.ts';
import type { Draft } from './record.ts';
import { id as isId } from './shape.ts';

/** The most fields of one record that this version does not know. */
export const MAX_UNKNOWN_FIELDS = 16;
export const MAX_ID_LENGTH = 200;

const NAME = /^[a-z][a-z0-9-]{0,39}$/;

interface Entry {
  readonly kind: Kind;
  readonly fields: ReadonlyMap<string, Field>;
  readonly shaped: readonly (readonly [name: string, field: Field])[];
}

export class Schema {
  readonly kinds: readonly Kind[];
  /** The names of the deletable kinds, in the order of a key scan. */
  readonly deletable: readonly string[];
  /** The most UTF-16 code units that the fields of a record can take, whatever is merged into it. */
  readonly maxFieldsSize: number;
  readonly #entries: ReadonlyMap<string, Entry>;
  /** Fields objects that passed `malformed`, with their kind. Decoding always yields new objects. */
  readonly #wellFormed = new WeakMap<object, string>();

  constructor(kinds: readonly Kind[]) {
    this.kinds = kinds;
    this.#entries = new Map(kinds.map((kind) => [kind.name, entryOf(kind)]));
    assert(this.#entries.size === kinds.length, 'each record kind must be declared only once');
    const deletable = kinds.filter(({ isDeletable }) => isDeletable);
    this.deletable = deletable.map(({ name }) => name).sort(compareText);
    const sizes = kinds.map(({ fields }) => {
      return Object.values(fields).reduce((sum, { maxSize }) => sum + maxSize, 0);
    });
    this.maxFieldsSize = MAX_UNKNOWN_FIELDS * UNKNOWN_BOUNDS.size + Math.max(...sizes);
  }

  kind(name: string): Kind | undefined {
    return this.#entries.get(name)?.kind;
  }

  /** The lattice of a field; opaque if this version does not know the field. */
  latticeOf(kind: string, field: string): Lattice {
    return this.#entries.get(kind)?.fields.get(field)?.lattice ?? LATTICES.opaque;
  }

  isKnownField(kind: string, field: string): boolean {
    return this.#entries.get(kind)?.fields.has(field) ?? false;
  }

  isDeletable(kind: string): boolean {
    return this.kind(kind)?.isDeletable === true;
  }

  isTombstone({ kind, fields }: Draft): boolean {
    return fields['deleted'] !== undefined && this.isDeletable(kind);
  }

  isUrgent({ kind, fields }: Draft): boolean {
    const { isUrgent } = this.kind(kind) ?? {};
    return isUrgent === true || isUrgent?.(fields) === true;
  }

  /** When a record expires, Unix ms; undefined if it never does. */
  expiresMsOf({ kind, fields }: Draft): number | undefined {
    return this.kind(kind)?.expiresMs?.(fields);
  }

  /** The time that the pruning watermark must pass to remove a record; Infinity if it stays. */
  prunableMsOf({ kind, fields }: Draft): number {
    return this.kind(kind)?.prunableMs?.(fields) ?? Infinity;
  }

  stateOf({ kind, fields }: Draft): string | undefined {
    const state = this.kind(kind)?.state?.(fields) ?? fields['status'];
    return typeof state === 'string' ? state : undefined;
  }

  columnsOf(record: Draft): Columns {
    const columns = this.kind(record.kind)?.columns?.(record.fields);
    return { ...columns, state: this.stateOf(record) };
  }

  /** The part of a selection's order that comes before the ID, for stores in memory. */
  compareIn({ byExpiry }: Selection, a: Draft, b: Draft): number {
    return byExpiry ? (this.columnsOf(a).expiresMs ?? 0) - (this.columnsOf(b).expiresMs ?? 0) : 0;
  }

  /** The part of a record from a peer that cannot be merged; undefined if it is well formed. */
  malformed(kind: unknown, id: unknown, fields: unknown): string | undefined {
    if (!isKindName(kind)) return 'kind';
    if (!isId(id)) return 'id';
    if (typeof fields !== 'object' || fields === null || Array.isArray(fields)) return 'fields';
    if (this.#wellFormed.get(fields) === kind) return undefined;
    let unknown = 0;
    for (const [name, value] of Object.entries(fields)) {
      const isKnown = this.isKnownField(kind, name);
      if (!isKnown && !NAME.test(name)) return 'field name';
      if (!this.latticeOf(kind, name).validate(value)) return `${kind}.${name}`;
      if (!isKnown && ++unknown > MAX_UNKNOWN_FIELDS) return 'unknown fields';
    }
    this.#wellFormed.set(fields, kind);
    return undefined;
  }

  /** The part of a well-formed record that violates its kind, such as `order.made`, if any. */
  invalid(record: Draft): string | undefined {
    const { kind, fields } = record;
    const entry = this.#entries.get(kind);
    if (entry === undefined) return undefined;
    for (const name of entry.kind.required ?? []) {
      if (fields[name] === undefined) return `${kind}.${name}`;
    }
    for (const [name, { shape, read }] of entry.shaped) {
      const stored = fields[name];
      if (stored !== undefined && !shape!(read(stored))) return `${kind}.${name}`;
    }
    return entry.kind.isValid?.(record) === false ? kind : undefined;
  }
}

/** True for a name that a replicated kind can have. Those of local kinds contain a dot. */
export function isKindName(name: unknown): name is string {
  return typeof name === 'string' && NAME.test(name);
}

function entryOf(kind: Kind): Entry {
  const fields = Object.entries(kind.fields);
  assert(
    isKindName(kind.name) && fields.every(([name]) => NAME.test(name)),
    `the record kind ${kind.name} and its fields must have valid names`,
  );
  return { kind, fields: new Map(fields), shaped: fields.filter(([, { shape }]) => shape) };
}
