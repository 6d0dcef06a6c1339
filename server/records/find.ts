// What all searches share: pages that go on where the last one ended, patterns, and records by the ids
// that a search has found.
// Invariant: every value is a parameter, because readers keep each statement that they have prepared.

import type { Record } from '../../core/crdt/record.ts';
import { foldTerm } from '../../core/object/search-terms.ts';
import type { Reader, Rows } from '../../io/store/reader.ts';
import { type Cell, recordOf } from '../../io/store/row.ts';

/** May be shorter than was asked for while there is more: `next` says so. */
export interface Page<T> {
  readonly items: readonly T[];
  /** Where the next page begins; null: there is none. */
  readonly next: string | null;
}

/** Where a page ends: the time by which it is sorted, then the id. */
export interface Place {
  readonly atMs: number;
  readonly id: string;
}

/** A condition with its values. */
export interface Sql {
  readonly sql: string;
  readonly values: readonly Cell[];
}

export const PAGE_ITEMS = 50;
export const MAX_ITEMS = 200;

/** Lists of ids are padded to one of two lengths, so that there are few different statements. */
const SHORT_LIST = 50;
const LONG_LIST = 500;

/** Empty pages that one request skips; after that the caller has to follow `next`. */
const MAX_EMPTY_PAGES = 20;

/** The first page that has items, for searches that filter a page after reading it. */
export async function skipEmptyPages<T>(
  after: Place | undefined,
  read: (after: Place | undefined) => Promise<Page<T>>,
): Promise<Page<T>> {
  let page = await read(after);
  for (let left = MAX_EMPTY_PAGES; left > 0 && page.items.length === 0 && page.next; left--) {
    page = await read(readPlace(page.next));
  }
  return page;
}

export function placeText({ atMs, id }: Place): string {
  return `${atMs}.${id}`;
}

/** Undefined when it is not what `next` of a page was. */
export function readPlace(text: string): Place | undefined {
  const [, atMs, id] = /^(\d{1,16})\.([\x21-\x7e]{1,512})$/.exec(text) ?? [];
  return id === undefined ? undefined : { atMs: Number(atMs), id };
}

/**
 * The pattern of SQL for what a person types: a part of a text, or all of it where a `*` stands for
 * anything. `*.example.com` finds the wildcard and all names below.
 */
export function patternOf(field: string, text: string): string {
  const escaped = foldTerm(field, text).replace(/[!%_]/g, (sign) => `!${sign}`);
  return text.includes('*') ? escaped.replaceAll('*', '%') : `%${escaped}%`;
}

/** Whether `termsLike(field, text)` finds this term. */
export function isLike(term: string, field: string, text: string): boolean {
  const folded = foldTerm(field, text);
  const [first = '', ...middle] = (text.includes('*') ? folded : `*${folded}*`).split('*');
  const last = middle.pop()!;
  if (!term.startsWith(field + first)) return false;
  let at = field.length + first.length;
  for (const part of middle) {
    at = term.indexOf(part, at);
    if (at < 0) return false;
    at += part.length;
  }
  return term.slice(at).endsWith(last);
}

/** The terms of a field that a text finds: a range of the table, and a small one where it says how they begin. */
export function termsLike(field: string, text: string): Sql {
  const pattern = `${field}${patternOf(field, text)}`;
  const start = text.includes('*') ? foldTerm(field, text).split('*', 1)[0]! : '';
  return {
    sql: `t.term >= ? AND t.term < ? AND t.term LIKE ? ESCAPE '!'`,
    values: [field + start, beyondText(field + start), pattern],
  };
}

/** The least text that sorts after all that begin so, in UTF-8. */
function beyondText(start: string): string {
  const characters = [...start];
  const last = characters.pop()!.codePointAt(0)!;
  // Half characters stand between; nothing is called so.
  const next = last >= 0xd7ff && last < 0xe000 ? 0xe000 : last + 1;
  return next > 0x10ffff ? `${start}\u{10ffff}` : characters.join('') + String.fromCodePoint(next);
}

/** What comes after a place, in the order of `direction`. */
export function beyond(place: Place | undefined, direction: 'ASC' | 'DESC'): Sql {
  if (place === undefined) return { sql: 'TRUE', values: [] };
  const sign = direction === 'ASC' ? '>' : '<';
  const { atMs, id } = place;
  return {
    sql: `t.at_ms ${sign}= ? AND (t.at_ms ${sign} ? OR t.id ${sign} ?)`,
    values: [atMs, atMs, id],
  };
}

export function all(conditions: readonly Sql[]): Sql {
  return {
    sql: conditions.map(({ sql }) => `(${sql})`).join(' AND '),
    values: conditions.flatMap(({ values }) => values),
  };
}

/** The places in rows of time and id. */
export function placesIn(rows: Rows): readonly Place[] {
  return rows.map(([atMs, id]) => ({ atMs: Number(atMs), id: String(id) }));
}

/** The first `limit` places as a page. `isMore`: the search goes on after them. */
export function pageOf<T>(
  places: readonly Place[],
  limit: number,
  isMore: boolean,
  show: (place: Place) => T | undefined,
): Page<T> {
  const shown = places.slice(0, limit);
  const last = shown.at(-1);
  return {
    items: shown.map(show).filter((item) => item !== undefined),
    next: isMore && last !== undefined ? placeText(last) : null,
  };
}

/** The records of one kind with these ids, by id; what is gone is missing. */
export async function recordsOf(
  reader: Reader,
  kind: string,
  ids: readonly string[],
): Promise<ReadonlyMap<string, Record>> {
  const found = new Map<string, Record>();
  for (const part of partsOf([...new Set(ids)])) {
    const sql = `SELECT kind, id, origin, seq, fields FROM records
      WHERE kind = ? AND id IN (${marks(part)})`;
    for (const [, id, origin, seq, fields] of await reader.rows(sql, [kind, ...part])) {
      const record = recordOf(kind, String(id), String(origin), Number(seq), String(fields));
      found.set(record.id, record);
    }
  }
  return found;
}

export function groupBy<T>(values: Iterable<T>, keyOf: (value: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const value of values) {
    const key = keyOf(value);
    if (groups.has(key)) groups.get(key)!.push(value);
    else groups.set(key, [value]);
  }
  return groups;
}

/** Parts of equal length, filled up with what nothing is called. */
export function partsOf(texts: readonly string[]): readonly (readonly string[])[] {
  const parts: string[][] = [];
  const size = texts.length > MAX_ITEMS ? LONG_LIST : SHORT_LIST;
  for (let at = 0; at < texts.length; at += size) {
    const part = texts.slice(at, at + size);
    parts.push([...part, ...Array<string>(size - part.length).fill('')]);
  }
  return parts;
}

/** `?, ?, ?` for the values of one part. */
export function marks(part: readonly string[]): string {
  return part.map(() => '?').join(', ');
}
