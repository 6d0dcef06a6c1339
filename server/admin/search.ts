// What all searches of operators send and get alike: how long a page may be and where it begins, dates,
// and the answer when the database has none.
// Invariant: a value that is left empty, as forms send it, is none.

import type { WebResponse } from '../../core/contract/effect.ts';
import { refusal } from '../../core/step/command-answer.ts';
import { StoreError } from '../../io/store/store.ts';
import { MOST_ITEMS, PAGE_ITEMS, type Place, readPlace } from '../records/find.ts';
import { json } from './answer.ts';
import { type Member, Mistake } from './shape.ts';

/** Members of a query that ask for a page. */
export const PAGING: {
  readonly after: Member & { readonly type: 'text'; readonly optional: true };
  readonly limit: Member & { readonly type: 'integer'; readonly optional: true };
} = {
  after: {
    type: 'text',
    optional: true,
    example: '1790000000000.0a1b',
    doc: 'What `next` of the page before was.',
  },
  limit: {
    type: 'integer',
    optional: true,
    min: 1,
    max: MOST_ITEMS,
    example: PAGE_ITEMS,
    doc: `How many at most; ${PAGE_ITEMS} without.`,
  },
};

export function pagingIn(query: { readonly after?: string; readonly limit?: number }): {
  readonly after: Place | undefined;
  readonly limit: number;
} {
  const { after, limit = PAGE_ITEMS } = query;
  const place = after === undefined ? undefined : readPlace(after);
  if (after !== undefined && place === undefined) {
    throw new Mistake('"after" is no place in a list', 'send what "next" of the page before was');
  }
  return { after: place, limit };
}

/** A day, which begins at midnight UTC, or a moment of it. */
export function timeIn(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const isTime = /^\d{4}-\d\d-\d\d(?:T\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?Z)?$/.test(text);
  const ms = isTime ? Date.parse(text) : Number.NaN;
  if (ms >= 0) return ms;
  throw new Mistake(`"${name}" is no date`, 'write it as 2027-01-31 or 2027-01-31T12:00Z, in UTC');
}

/** Answers with what was found. `missing`: what to say when it is nothing. */
export async function found(
  look: Promise<object | undefined>,
  missing: string = 'there is no such thing',
): Promise<WebResponse> {
  try {
    const thing = await look;
    const fix = 'it may be on another node that this one has not heard of yet';
    return thing === undefined ? refusal(404, missing, fix) : json(200, thing);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const fix = error.fault === 'overloaded' ? 'try again in a moment' : 'see the log';
    return refusal(503, `the database cannot be searched: ${error.message}`, fix);
  }
}
