// What a kind of record declares about the journal (core/runtime/journal.ts): which part of a
// version takes authority away, and how to put that back in force in an older database.
// Invariant: an entry holds no credential and no secret in the clear, and reapplying it grants nothing.

import type { Draft, Fields } from './record.ts';

/** A write that puts a withdrawal back in force. It is joined with the stored version. */
export interface Reapplied extends Draft {
  /** Such as "revocation". A write without one changes nothing that an operator would notice. */
  readonly noun?: string;
  /** How operators know the object, if not by its ID. */
  readonly name?: string;
  /** The same withdrawal in another form. If the database has that, the write is not reported. */
  readonly equivalent?: Draft;
  /** Whether the stored version of this record withdraws as much. If so, the write is not reported. */
  readonly isCoveredBy?: (stored: Draft | undefined) => boolean;
}

export interface JournalRule {
  /** The entry for this version, if it withdraws something. Entries are joined like records. */
  readonly entry: (record: Draft) => Fields | undefined;
  /** `stored` is the database's version of the record. `nowMs` may be wrong. */
  readonly reapply: (
    entry: Draft,
    stored: Draft | undefined,
    nowMs: number,
  ) => readonly Reapplied[];
  /** When the object of an entry expires, Unix ms. Default: when its record does, or never. */
  readonly expiresMs?: (entry: Draft) => number;
  /** How long the journal keeps an entry after that. Default: 0. */
  readonly afterExpiryMs?: number;
  /** The part of an entry that an operator can never make the journal forget. Default: nothing. */
  readonly permanent?: (entry: Draft) => Fields | undefined;
  /** Versions that an idle node writes, whose loss is not reported. */
  readonly isRoutine?: (record: Draft) => boolean;
}

/** The rule for a kind whose entries are parts of its records, and can be stored by themselves. */
export function journaledAs(noun: string): JournalRule {
  return { entry: ({ fields }) => fields, reapply: (kept) => [{ ...kept, noun }] };
}

export function pickFields(fields: Fields, ...names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => names.includes(name)));
}
