// Fetches search results page by page, and prints them as a table 80 characters wide.
// Invariant: it fetches no more than it shows.

import { AdminFailure, type AdminServer, requestAdmin } from './admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from './command.ts';
import { columns, definitions, WIDTH } from './layout.ts';
import { show } from './server-command.ts';

export interface Found<T> {
  readonly items: readonly T[];
  /** Null on the last page. */
  readonly next: string | null;
}

/** The server's maximum page size. */
const PAGE = 200;
const LIMIT = 50;
const MAX_LIMIT = 10_000;

/** Search parameters from the command line, under the server's names for them. */
export type Query = { readonly [name: string]: string | undefined };

/** Fetches at most `limit` results. */
export async function fetchFound<T>(
  server: AdminServer,
  path: string,
  query: Query,
  limit: number,
): Promise<Found<T>> {
  const items: T[] = [];
  let next: string | null = null;
  do {
    const asked: Query = {
      ...query,
      limit: String(Math.min(PAGE, limit - items.length)),
      after: next ?? undefined,
    };
    const page = (await requestAdmin(server, 'GET', `${path}?${queryText(asked)}`)) as Found<T>;
    if (!Array.isArray(page.items)) {
      throw new AdminFailure(
        'unexpected response from the server; it may be running another version',
      );
    }
    items.push(...page.items);
    next = page.next;
  } while (next !== null && items.length < limit);
  return { items, next };
}

/** Prints the results, truncating the last column at the end of the line. `moreOf` adds lines to it. */
export function showFound<T>(
  values: OptionValues,
  context: Context,
  found: Found<T>,
  titles: readonly string[],
  rowOf: (item: T) => readonly string[],
  moreOf: (item: T) => readonly string[] = () => [],
): void {
  const blanks = titles.slice(1).map(() => '');
  const rowsOf = (item: T) => [rowOf(item), ...moreOf(item).map((line) => [...blanks, line])];
  show(values, context, found, ({ items }) => {
    return items.length === 0 ? '' : `${table([titles, ...items.flatMap(rowsOf)]).join('\n')}\n`;
  });
  if (values.has('json')) return;
  if (found.items.length === 0) context.stderr('no results\n');
  else if (found.next !== null) {
    context.stderr(`showing the first ${found.items.length} results; use --limit to see more\n`);
  }
}

/** Truncates rows to the terminal's width, but only within the last column. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  return columns(rows).map((line, index) => {
    const last = rows[index]!.at(-1)!;
    return cut(line, Math.max(WIDTH, [...line].length - [...last].length));
  });
}

export function limitOption(values: OptionValues): number {
  const text = textOption(values, 'limit') ?? String(LIMIT);
  const limit = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (limit >= 1 && limit <= MAX_LIMIT) return limit;
  throw new UsageError(`--limit must be a number from 1 to ${MAX_LIMIT}`);
}

export function stateOption(values: OptionValues, states: readonly string[]): string | undefined {
  const state = textOption(values, 'state');
  if (state === undefined || states.includes(state)) return state;
  throw new UsageError(`--state must be one of ${states.join(', ')}`);
}

/** Formats the details of one item as names and values. */
export function facts(rows: readonly (readonly [name: string, value: string | null])[]): string {
  const shown = rows.filter((row): row is [string, string] => row[1] !== null && row[1] !== '');
  return `${definitions(shown, 0).join('\n')}\n`;
}

export function momentOf(ms: number): string {
  return new Date(ms).toISOString().replace('T', ' ').slice(0, 16);
}

function cut(line: string, width: number): string {
  const characters = [...line];
  return characters.length <= width ? line : `${characters.slice(0, width - 1).join('')}…`;
}

function queryText(query: Query): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => {
    return entry[1] !== undefined;
  });
  return new URLSearchParams(given).toString();
}
