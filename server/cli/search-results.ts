// Fetches search results page by page, and prints them as a table.
// Invariant: it fetches no more than it shows.

import { type DayRange, parseDays } from '../../core/lib/time.ts';
import { wrap } from '../../io/printable.ts';
import { MAX_CERTIFICATES, MAX_ITEMS, type Page } from '../api/find.ts';
import type { Api } from '../api/route.ts';
import { parseTimeParameter } from '../api/search.ts';
import { type AdminApi, callRoute } from './admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from './command.ts';
import { columns, definitions, WIDTH } from './layout.ts';
import { findServer, show } from './server-command.ts';

const LIMIT = 50;
const MAX_LIMIT = 10_000;

/** The names of the routes that return pages. */
type Search = { [N in keyof Api]: Api[N]['response'] extends Page<unknown> ? N : never }[keyof Api];
type Item<Name extends Search> = Api[Name]['response']['items'][number];

/** Runs the search of a `list` command, up to its --limit. */
export async function search<Name extends Search>(
  values: OptionValues,
  context: Context,
  name: Name,
  query: Api[Name]['input'],
): Promise<Page<Item<Name>>> {
  const limit = limitOption(values);
  return fetchFound(await findServer(values, context), name, query, limit);
}

export async function fetchFound<Name extends Search>(
  server: AdminApi,
  name: Name,
  query: Api[Name]['input'],
  limit: number,
): Promise<Page<Item<Name>>> {
  const items: Item<Name>[] = [];
  let next: string | null = null;
  for await (const page of fetchPages(server, name, query, limit)) {
    items.push(...page.items);
    next = page.next;
  }
  return { items, next };
}

/** Fetches each page when it is needed. */
export async function* fetchPages<Name extends Search>(
  server: AdminApi,
  name: Name,
  query: Api[Name]['input'],
  limit: number = Infinity,
): AsyncGenerator<Page<Item<Name>>> {
  let after: string | undefined;
  let left = limit;
  do {
    // Most searches need only their first page, and a page with PEM is large enough.
    const isLong = name === 'GET /admin/certs' && after !== undefined && !('pem' in query);
    const size = isLong ? MAX_CERTIFICATES : MAX_ITEMS;
    const paging: object = { limit: Math.min(size, left), after };
    const page = await callRoute(server, name, { ...query, ...paging }, 'items');
    yield page;
    left -= page.items.length;
    after = page.next ?? undefined;
  } while (after !== undefined && left > 0);
}

/** Prints the results. `moreOf` adds lines below a row; a pipe gets them in the last column. */
export function showFound<T>(
  values: OptionValues,
  context: Context,
  found: Page<T>,
  titles: readonly string[],
  rowOf: (item: T) => readonly string[],
  moreOf: (item: T) => readonly string[] = () => [],
): void {
  const width = context.widths?.print;
  const linesOf = (items: readonly T[]): readonly string[] => {
    if (width === undefined) {
      const blanks = titles.slice(1).map(() => '');
      const rowsOf = (item: T) => [rowOf(item), ...moreOf(item).map((line) => [...blanks, line])];
      return columns([titles, ...items.flatMap(rowsOf)]);
    }
    const more = [[], ...items.map((item) => moreOf(item))];
    return table([titles, ...items.map((item) => rowOf(item))], width).flatMap((row, index) => {
      return [row, ...more[index]!.map((line) => indented(line, width))];
    });
  };
  show(values, context, found, ({ items }) =>
    items.length === 0 ? '' : `${linesOf(items).join('\n')}\n`,
  );
  if (values.has('json')) return;
  if (found.items.length === 0) context.stderr('no results\n');
  else if (found.next !== null) {
    context.stderr(`showing the first ${found.items.length} results; use --limit to see more\n`);
  }
}

/** One string per row, and nothing is cut off. A last cell that does not fit goes below its row. */
export function table(
  rows: readonly (readonly string[])[],
  width: number = WIDTH,
): readonly string[] {
  return columns(rows).map((line, index) => {
    const last = rows[index]!.at(-1)!.trimEnd();
    if (line.length <= width || last === '') return line;
    const start = line.slice(0, -last.length).trimEnd();
    return `${start}\n${indented(last, width)}`;
  });
}

function indented(text: string, width: number): string {
  return `  ${wrap(text, width - 2).join('\n  ')}`;
}

/** A UTC date or time, in Unix milliseconds. */
export function timeOption(values: OptionValues, name: string): number | undefined {
  try {
    return parseTimeParameter(name, textOption(values, name)?.trim());
  } catch {
    throw new UsageError(`--${name} must be a UTC date or time, such as 2027-01-31`);
  }
}

export function daysOption(values: OptionValues, name: string, range: DayRange) {
  const text = textOption(values, name);
  if (text === undefined) return undefined;
  const days = parseDays(text, range);
  if (days !== undefined) return days;
  throw new UsageError(`--${name} must be a number of days from ${range.min} to ${range.max}`);
}

export function limitOption(values: OptionValues): number {
  const text = textOption(values, 'limit') ?? String(LIMIT);
  const limit = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (limit >= 1 && limit <= MAX_LIMIT) return limit;
  throw new UsageError(`--limit must be a number from 1 to ${MAX_LIMIT}`);
}

export function formatDetails(
  rows: readonly (readonly [name: string, value: string | null])[],
): string {
  const shown = rows.filter((row): row is [string, string] => row[1] !== null && row[1] !== '');
  return `${definitions(shown, 0).join('\n')}\n`;
}

/** A SHA-256 fingerprint is too long for one line; the space is where it wraps. */
export function formatFingerprint(fingerprint: string): string {
  const half = (fingerprint.length + 1) / 2;
  return `${fingerprint.slice(0, half)} ${fingerprint.slice(half)}`;
}
