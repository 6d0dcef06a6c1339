// Shared by all searches: cursor pagination, and loading the records that a search found.
// Invariant: every value is a bound parameter, because readers cache each prepared statement.

import { domainToUnicode } from 'node:url';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Reader, Rows } from '../../io/store/reader.ts';
import { type Cell, rowToRecord } from '../../io/store/row.ts';

/** A page can be shorter than requested even if more follow; check `next`. */
export interface Page<T> {
  readonly items: readonly T[];
  /** The cursor for the next page; null on the last page. */
  readonly next: string | null;
}

/** A position in the sort order: the time, then the ID. */
export interface Position {
  readonly atMs: number;
  readonly id: string;
}

export interface Sql {
  readonly sql: string;
  readonly values: readonly Cell[];
}

export const PAGE_ITEMS = 50;
export const MAX_ITEMS = 200;
/** A search by pattern reads every name for each page, so many certificates need larger pages. */
export const MAX_CERTIFICATES = 2_000;

/** Lists of ids are padded to one of two lengths, so that there are few different statements. */
const SHORT_LIST = 50;
export const LONG_LIST = 500;

/** Empty pages that one request skips; after that the caller has to follow `next`. */
const MAX_EMPTY_PAGES = 20;

/** The first page that has items, for searches that filter a page after reading it. */
export async function skipEmptyPages<T>(
  after: Position | undefined,
  read: (after: Position | undefined) => Promise<Page<T>>,
): Promise<Page<T>> {
  let page = await read(after);
  for (let left = MAX_EMPTY_PAGES; left > 0 && page.items.length === 0 && page.next; left--) {
    page = await read(parseCursor(page.next));
  }
  return page;
}

export function formatCursor({ atMs, id }: Position): string {
  return `${atMs}.${id}`;
}

/** Parses a page's `next` cursor; undefined if it is malformed. */
export function parseCursor(text: string): Position | undefined {
  const [, atMs, id] = /^(\d{1,16})\.([\x21-\x7e]{1,512})$/.exec(text) ?? [];
  return id === undefined ? undefined : { atMs: Number(atMs), id };
}

/** The condition for rows past a cursor, in the order of `direction`. */
export function afterCursor(position: Position | undefined, direction: 'ASC' | 'DESC'): Sql {
  if (position === undefined) return { sql: 'TRUE', values: [] };
  const sign = direction === 'ASC' ? '>' : '<';
  const { atMs, id } = position;
  return {
    sql: `t.at_ms ${sign}= ? AND (t.at_ms ${sign} ? OR t.id ${sign} ?)`,
    values: [atMs, atMs, id],
  };
}

export function all(conditions: readonly Sql[], operator: 'AND' | 'OR' = 'AND'): Sql {
  return {
    sql: conditions.map(({ sql }) => `(${sql})`).join(` ${operator} `),
    values: conditions.flatMap(({ values }) => values),
  };
}

/** The condition that a column has one of these values, of which there are at most `LONG_LIST`. */
export function oneOf(column: string, values: readonly Cell[]): Sql {
  const [first] = values;
  if (first === undefined) return { sql: 'FALSE', values };
  if (values.length === 1) return { sql: `${column} = ?`, values };
  const length = values.length > SHORT_LIST ? LONG_LIST : SHORT_LIST;
  const padded = Array.from({ length }, (_, at) => values[at] ?? first);
  return { sql: `${column} IN (${placeholders(padded)})`, values: padded };
}

/**
 * The condition that the record of `search_terms t` also has `term`, an SQL expression. A database may
 * turn EXISTS into a join that reads every entry of that term; a scalar subquery stays one lookup.
 */
export function hasTerm(term: string): string {
  return `((SELECT 1 FROM search_terms same
    WHERE same.term = ${term} AND same.at_ms = t.at_ms AND same.id = t.id) IS NOT NULL)`;
}

/** The places in rows of time and id. */
export function rowPositions(rows: Rows): readonly Position[] {
  return rows.map(([atMs, id]) => ({ atMs: Number(atMs), id: String(id) }));
}

/** The first `limit` results as a page. `isMore` means that further results follow. */
export function pageOf<T>(
  positions: readonly Position[],
  limit: number,
  isMore: boolean,
  show: (position: Position) => T | undefined,
): Page<T> {
  const shown = positions.slice(0, limit);
  const last = shown.at(-1);
  return {
    items: shown.map(show).filter((item) => item !== undefined),
    next: isMore && last !== undefined ? formatCursor(last) : null,
  };
}

/** Loads the records of one kind that meet a condition, which may end with an order and a limit. */
export async function recordsWhere(
  reader: Reader,
  kind: string,
  condition = 'TRUE',
  values: readonly Cell[] = [],
): Promise<readonly StoredRecord[]> {
  const sql = `SELECT id, origin, seq, fields FROM records WHERE kind = ? AND ${condition}`;
  return (await reader.rows(sql, [kind, ...values])).map(([id, origin, seq, fields]) => {
    return rowToRecord(kind, String(id), String(origin), Number(seq), String(fields));
  });
}

/** Loads records of one kind by ID. Missing ones are left out. */
export async function loadRecords(
  reader: Reader,
  kind: string,
  ids: readonly string[],
): Promise<ReadonlyMap<string, StoredRecord>> {
  const found = new Map<string, StoredRecord>();
  for (const part of paddedChunks([...new Set(ids)])) {
    const records = await recordsWhere(reader, kind, `id IN (${placeholders(part)})`, part);
    for (const record of records) found.set(record.id, record);
  }
  return found;
}

/** Splits a list into chunks of equal length, padded with empty strings, which match nothing. */
export function paddedChunks(texts: readonly string[]): readonly (readonly string[])[] {
  const size = texts.length > MAX_ITEMS ? LONG_LIST : SHORT_LIST;
  return chunks(texts, size).map((part) => [
    ...part,
    ...Array<string>(size - part.length).fill(''),
  ]);
}

/** Splits a list into parts of `size` items, of which the last may be shorter. */
export function chunks<T>(list: readonly T[], size: number): readonly (readonly T[])[] {
  const length = Math.ceil(list.length / size);
  return Array.from({ length }, (_, at) => list.slice(at * size, (at + 1) * size));
}

/** `?, ?, ?` for the values of one part. */
export function placeholders(part: readonly Cell[]): string {
  return part.map(() => '?').join(', ');
}

/** Domains are stored in A-labels, and people search for them in U-labels (RFC 5890). */
export function withULabels(text: string): string {
  return text.replace(/\bxn--[a-z\d-]+/g, (label) => domainToUnicode(label) || label);
}
