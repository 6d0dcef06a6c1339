// Shared by all admin searches: pagination, date parameters, and the responses for missing items
// and database errors. Invariant: an empty parameter, as HTML forms send, counts as absent.

import { parseTime } from '../../core/lib/time.ts';
import { done, type Refusal, type Result, refusal } from '../../core/runtime/result.ts';
import { StoreError } from '../../io/store/store.ts';
import { within } from '../../io/timeout.ts';
import { MAX_ITEMS, PAGE_ITEMS, type Position, parseCursor } from './find.ts';
import { badField, optionalText, type Values } from './shape.ts';

export const PAGING = {
  after: optionalText(
    '1790000000000.0a1b',
    'Pagination cursor: the `next` value of the previous page.',
  ),
  limit: {
    type: 'integer',
    optional: true,
    min: 1,
    max: MAX_ITEMS,
    example: PAGE_ITEMS,
    doc: `Maximum number of items per page (default: ${PAGE_ITEMS}).`,
  },
} as const;

export interface Paging {
  readonly after?: Position | undefined;
  readonly limit: number;
}

export function parsePaging(query: Values<typeof PAGING>): Required<Paging> {
  const { after, limit = PAGE_ITEMS } = query;
  const position = after === undefined ? undefined : parseCursor(after);
  if (after !== undefined && position === undefined) {
    throw badField('after', 'is not a valid cursor', 'send the "next" value of the previous page');
  }
  return { after: position, limit };
}

/** Parses a UTC date or time. A date alone means midnight. */
export function parseTimeParameter(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const isTime = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?Z)?$/.test(text);
  const ms = isTime ? Date.parse(text) : Number.NaN;
  // Date.parse turns February 30 into a day in March.
  if (ms >= 0 && parseTime(`${text.slice(0, 10)}T00:00:00Z`) !== undefined) return ms;
  throw badField(name, 'is not a valid date', 'use UTC, as in 2027-01-31 or 2027-01-31T12:00Z');
}

export function notFound(error: string): Refusal {
  const fix = 'check for typos; if it was just created on another node, retry in a moment';
  return refusal('not_found', error, fix);
}

/** Turns a lookup into a result. `missing` is the error message if nothing was found. */
export async function found(
  lookup: Promise<object | undefined>,
  missing: string = 'not found',
): Promise<Result> {
  try {
    const thing = await lookup;
    return thing === undefined ? notFound(missing) : done(thing);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.fault === 'indexing')
      return refusal('unavailable', error.message, 'retry in a minute, or search by serial number');
    const fix = error.fault === 'overloaded' ? 'retry in a moment' : "check the node's log";
    return refusal('unavailable', `database query failed: ${error.message}`, fix);
  }
}

/** How long a search may delay the response to a change. */
const DETAIL_MS = 2_000;

/** What a search adds to the response to a change. The change stands even if it fails or is late. */
export function optionalDetail<T>(search: Promise<T>): Promise<T | undefined> {
  return within(DETAIL_MS, search).catch(() => undefined);
}
