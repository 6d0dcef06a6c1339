// The queries that a database answers. Besides its key and dot, each record has four indexed
// columns, which its kind derives from the fields.
// Never here: SQL.

import type { Origin } from './record.ts';

/** An absent column is NULL in the database. */
export interface Columns {
  /** Who the record belongs to. */
  readonly owner?: string | undefined;
  /** What a person would look it up by. */
  readonly name?: string | undefined;
  readonly state?: string | undefined;
  /** When it stops mattering, Unix ms. */
  readonly expiresMs?: number | undefined;
}

/** An entry in the index for searches that the columns cannot answer. */
export interface SearchTerm {
  readonly term: string;
  /** The time to sort by, Unix ms. */
  readonly atMs: number;
  /** Writing this entry deletes those with the same term that are older than this. */
  readonly retentionMs?: number;
}

/** Longer terms are truncated, and so match by prefix. */
export const MAX_TERM_LENGTH = 250;

/** Selects the records of one kind that meet every given condition, ordered by ID. */
export interface Selection {
  readonly kind: string;
  readonly owner?: string;
  readonly name?: string;
  readonly state?: string;
  readonly expiresBeforeMs?: number;
  readonly expiresAfterMs?: number;
  /**
   * A hint: every match has this search term, with its expiry as the time. A database then reads the
   * term's entries after `expiresAfterMs`, for each page, and never visits an older record.
   */
  readonly term?: string;
  /** Orders by `expiresMs` first, so that a page costs the same however many records match. */
  readonly byExpiry?: true;
  /** The last ID of the previous page. */
  readonly afterId?: string;
  readonly limit: number;
}

/** Selects the records of one origin after a sequence number, ordered by that number. */
export interface RangeQuery {
  readonly origin: Origin;
  readonly afterSeq: number;
  readonly limit: number;
}

/** The WHERE clause of a selection, for stores in memory. The caller checks the kind and pages. */
export function matchesSelection(columns: Columns, selection: Selection): boolean {
  const { expiresBeforeMs, expiresAfterMs } = selection;
  return (
    (selection.owner === undefined || columns.owner === selection.owner) &&
    (selection.name === undefined || columns.name === selection.name) &&
    (selection.state === undefined || columns.state === selection.state) &&
    (expiresBeforeMs === undefined || (columns.expiresMs ?? Infinity) < expiresBeforeMs) &&
    (expiresAfterMs === undefined || (columns.expiresMs ?? -Infinity) > expiresAfterMs)
  );
}
