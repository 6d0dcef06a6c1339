// Searches the merged audit logs of all nodes, newest first, and reads chains page by page for
// verification (core/features/audit/page.ts). Invariant: lines are returned as stored, and a query
// reads a bounded number of pages. Never here: verifying the chains (server/features/audit/verify-chain.ts).

import { AUDIT_LIMITS } from '../../../core/features/audit/limits.ts';
import {
  type AuditPage,
  clientChainName,
  findPage,
  headId,
  isFork,
  type PageLookup,
  pageIds,
  parentChain,
  readAuditPage,
  SHORT_RING_PAGES,
} from '../../../core/features/audit/page.ts';
import type { AuditChain } from '../../../core/lib/event.ts';
import { reasonName } from '../../../core/lib/revocation-reason.ts';
import { MIN_PREFIX_DIGITS, matchSerial } from '../../../core/lib/serial.ts';
import type { Reader } from '../../../io/store/reader.ts';
import {
  formatCursor,
  loadRecords,
  type Page,
  type Position,
  recordsWhere,
  withULabels,
} from '../../api/find.ts';
import { optionalDetail } from '../../api/search.ts';
import { type CertificateNames, revokedNames } from './revoked-names.ts';
import { actorOf, type Event, eventType, sentenceText, valueText } from './sentences.ts';

export interface AuditSearch {
  /** Substrings that an entry must all contain, ignoring case. */
  readonly words: readonly string[];
  readonly node?: string | undefined;
  readonly chain?: AuditChain | undefined;
  readonly actor?: string | undefined;
  readonly type?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** Where the previous page of results ended. */
  readonly after?: Position | undefined;
  readonly limit: number;
}

export interface AuditLine {
  readonly node: string;
  readonly line: number;
  readonly event: Event & { readonly at: string };
}

/** Pages per read of one chain, and the maximum per query. */
const PAGES_AT_ONCE = 24;
const MAX_PAGES = 2_000;
const HEADS_AT_ONCE = 200;
/** Pages per response when downloading a chain: at most about 1.4 MiB. */
const CHAIN_PAGES = 200;

interface Head {
  readonly node: string;
  readonly page: AuditPage;
}

interface Line extends Position {
  readonly text: string;
}

/** A cursor over one chain's lines, from newest to oldest. */
interface Trail {
  readonly node: string;
  page: AuditPage;
  /** The number of lines of `page` not yet examined. */
  left: number;
  /** The next line, once parsed. */
  next?: Line | undefined;
  /** The time of the line that was examined last. */
  untilMs: number;
  readonly ahead: AuditPage[];
  /** The pages from `oldest` up to but excluding `unread` have not been read. */
  readonly oldest: number;
  unread: number;
}

export async function findAudit(
  reader: Reader,
  search: AuditSearch,
  certificateNames: CertificateNames = async () => [],
): Promise<Page<AuditLine>> {
  const { words, chain, sinceMs = 0, untilMs, limit } = search;
  const position = search.after ?? (untilMs === undefined ? undefined : { atMs: untilMs, id: '' });
  const wanted = words.flatMap((text) => fold(text).split(/\s+/));
  const namesOf = revokedNames(certificateNames);
  const trails: Trail[] = [];
  for (const head of await loadHeads(reader)) {
    const categories = [search.type, search.type ?? 'login'].map((t) => categoryOf(head.node, t));
    if (!isSelected(head.node, search) || (chain && !categories.includes(chain))) continue;
    const oldest = await oldestPage(reader, head);
    const page = position ? await pageOfMoment(reader, head, oldest, position.atMs) : head.page;
    trails.push({
      node: head.node,
      page,
      left: page.lines.length,
      untilMs: Infinity,
      ahead: [],
      oldest,
      unread: page.page,
    });
  }
  const items: AuditLine[] = [];
  let pages = 0;
  let last = '';
  for (;;) {
    for (const trail of trails) if (trail.left === 0) pages += await goBack(reader, trail);
    const newest = newestOf(trails);
    if (newest === undefined || newest.line.atMs < sinceMs) return { items, next: null };
    if (items.length === limit || pages > MAX_PAGES) return { items, next: last };
    const {
      trail,
      line: { atMs, id, text },
    } = newest;
    trail.left--;
    trail.next = undefined;
    trail.untilMs = atMs;
    if (position !== undefined && !isBeyond(position, atMs, id)) continue;
    last = formatCursor({ atMs, id });
    const event: AuditLine['event'] = JSON.parse(text);
    if (untilMs !== undefined && Date.parse(event.at) >= untilMs) continue;
    if (search.type !== undefined && eventType(event) !== search.type) continue;
    if (chain && categoryOf(trail.node, eventType(event)) !== chain) continue;
    if (search.actor !== undefined && !isActor(event, search.actor)) continue;
    if (wanted.length > 0) {
      const names = await namesOf(event, [trail.page, ...trail.ahead]);
      if (!hasWords(text, event, names, wanted)) continue;
    }
    items.push({ node: trail.node, line: trail.page.first + trail.left, event });
  }
}

/** Who revoked a certificate, if the log still has the entry and the search is quick. */
export async function findRevoker(reader: Reader, serial: string, atMs: number | null) {
  if (atMs === null) return undefined;
  const words = ['certificate revoked"', `"serial":"${serial}"`, new Date(atMs).toISOString()];
  // An entry sorts earlier than its time if an older one was stored after it.
  const search = { words, sinceMs: atMs - 60_000, untilMs: atMs + 1, limit: 1 };
  const [entry] = (await optionalDetail(findAudit(reader, search)))?.items ?? [];
  return entry && actorOf(entry.event);
}

/** Whether a search covers a chain. A fork counts as the chain that it branched from. */
export function isSelected(name: string, { node }: Pick<AuditSearch, 'node'>): boolean {
  const parent = parentChain(name);
  return node === undefined || node === name || [node, clientChainName(node)].includes(parent);
}

/** Logouts and failed logins count as operators' events. Only flood protection stores them apart. */
function categoryOf(name: string, type: string | undefined): AuditChain {
  const isClients = type !== 'login' && parentChain(name).endsWith(clientChainName(''));
  return isClients ? 'clients' : 'operators';
}

/** Searches an entry's values and sentence. A word with a quote, as in `"kid":"a"`, searches its JSON. */
function hasWords(line: string, event: Event, names: string, words: readonly string[]): boolean {
  const values = Object.values(event).map(valueText);
  const shown = fold(
    [...values, names, sentenceText(event), reasonName(event['reason'])].join(' '),
  );
  const text = `${shown} ${withULabels(shown)}`;
  const serials = [event['serial'], event['successor']].map((each) => ({ serial: String(each) }));
  return words.every(
    (word) =>
      text.includes(word) ||
      text.includes(withULabels(word)) ||
      (word.includes('"') && fold(line).includes(word)) ||
      matchSerial(word, serials, MIN_PREFIX_DIGITS).length > 0,
  );
}

function fold(text: string): string {
  return text.normalize('NFC').toLowerCase();
}

function isActor(event: Event, actor: string): boolean {
  const names = [actorOf(event), actorOf(event).replace(/^(?:account |oidc:)/, ''), event['from']];
  return names.some((name) => typeof name === 'string' && fold(name) === fold(actor));
}

export interface ChainPart {
  readonly pages: readonly AuditPage[];
  /** The ring may have overwritten the pages before this one. */
  readonly oldest: number;
  readonly next: number | null;
}

/** A batch of a chain's pages from `from` up to the open page. */
export async function auditChain(
  reader: Reader,
  node: string,
  from: number,
): Promise<ChainPart | undefined> {
  const [head] = await loadHeads(reader, node);
  if (head === undefined) return undefined;
  const { page: end } = head.page;
  const start = await oldestPage(reader, head);
  const begin = Math.max(from, start);
  const stop = Math.min(begin + CHAIN_PAGES, end);
  const found = await loadPages(reader, node, begin, stop);
  const pages = found.filter((page) => typeof page === 'object');
  // The ring may have moved on in the meantime.
  const overwritten = found.lastIndexOf('overwritten');
  const oldest = overwritten === -1 ? start : begin + overwritten + 1;
  return stop < end
    ? { pages, oldest, next: stop }
    : { pages: [...pages, head.page], oldest, next: null };
}

/** Whether the log is complete, and all of its chains began after this time. */
export async function beganAfter(reader: Reader, ms: number): Promise<boolean> {
  const heads = (await loadHeads(reader)).filter(({ node }) => !isFork(node));
  for (const { node, page } of heads) {
    const [first] = page.page === 0 ? [page] : await loadPages(reader, node, 0, 1);
    if (typeof first !== 'object') return false;
    if (first.lines.some((line) => timeOf(line) <= ms)) return false;
  }
  return heads.length > 0;
}

/** The open (last) page of each chain, sorted by node. */
export async function loadHeads(reader: Reader, node?: string): Promise<readonly Head[]> {
  const [from, to] = node === undefined ? ['head/', 'head0'] : [headId(node), `${headId(node)} `];
  const heads: Head[] = [];
  for (let next: string | undefined = from; next !== undefined;) {
    const sql = `id >= ? AND id < ? ORDER BY id LIMIT ${HEADS_AT_ONCE}`;
    const records = await recordsWhere(reader, 'audit', sql, [next, to]);
    for (const record of records) {
      heads.push({ node: record.id.slice('head/'.length), page: readAuditPage(record) });
    }
    // The ID plus a space is the smallest key after it.
    next = records.length < HEADS_AT_ONCE ? undefined : `${records.at(-1)?.id} `;
  }
  return heads;
}

/** The chains that have full pages but no open one, which the ring never removes. */
export async function findHeadless(
  reader: Reader,
  heads: readonly Head[],
): Promise<readonly string[]> {
  const headless: string[] = [];
  for (let from = 'page/'; ;) {
    const [record] = await recordsWhere(reader, 'audit', 'id > ? ORDER BY id LIMIT 1', [from]);
    const [, chain] = /^page\/([^/]+)\/\d/.exec(record?.id ?? '') ?? [];
    if (chain === undefined) return headless;
    if (!heads.some(({ node }) => node === chain)) headless.push(chain);
    // A colon sorts after every digit.
    from = `page/${chain}/:`;
  }
}

/** The newest line not yet examined, across all chains. */
function newestOf(trails: readonly Trail[]) {
  let newest: { readonly trail: Trail; readonly line: Line } | undefined;
  for (const trail of trails) {
    if (trail.left === 0) continue;
    trail.next ??= lineAt(trail);
    const { next: line } = trail;
    if (newest === undefined || isBeyond(line, newest.line.atMs, newest.line.id)) {
      newest = { trail, line };
    }
  }
  return newest;
}

/** Whether a line is past the cursor, that is, older. */
function isBeyond(position: Position, atMs: number, id: string): boolean {
  return atMs < position.atMs || (atMs === position.atMs && id < position.id);
}

/** The first page that the ring has not overwritten, by binary search. */
async function oldestPage(reader: Reader, { node, page: { page: end } }: Head): Promise<number> {
  let low = Math.max(0, end - AUDIT_LIMITS.auditPages);
  let high = end - SHORT_RING_PAGES;
  // Try the lowest first: it is the answer unless the short ring has wrapped around.
  for (let middle = low; low < high; middle = Math.floor((low + high) / 2)) {
    const [page] = await loadPages(reader, node, middle, middle + 1);
    if (page === 'overwritten') low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * The first page that starts after `atMs`, or else the open one. Binary search, as lines are in time
 * order, except those from a clock that was ahead. They are later than the chain's last line.
 */
async function pageOfMoment(
  reader: Reader,
  head: Head,
  oldest: number,
  atMs: number,
): Promise<AuditPage> {
  const { node, page: end } = head;
  const lastMs = timeOf(end.lines.at(-1));
  const isLate = ({ lines: [text] }: AuditPage) => atMs < timeOf(text) && timeOf(text) <= lastMs;
  let found = end;
  let low = oldest;
  let high = end.page - 1;
  while (low <= high) {
    const middle = Math.floor((low + high) / 2);
    const [page] = await loadPages(reader, node, middle, middle + 1);
    if (typeof page === 'object' && isLate(page)) {
      found = page;
      high = middle - 1;
    } else low = middle + 1;
  }
  return found;
}

/** Moves to the previous page, skipping missing ones. Returns how many pages it had to read. */
async function goBack(reader: Reader, trail: Trail): Promise<number> {
  let read = 0;
  while (trail.ahead.length === 0 && trail.unread > trail.oldest) {
    const begin = Math.max(trail.oldest, trail.unread - PAGES_AT_ONCE);
    const found = await loadPages(reader, trail.node, begin, trail.unread);
    read = trail.ahead.push(...found.filter((page) => typeof page === 'object'));
    trail.unread = begin;
  }
  const next = trail.ahead.pop();
  if (next === undefined) return read;
  trail.page = next;
  trail.left = next.lines.length;
  return read;
}

/** The full pages from `begin` up to but excluding `end`. */
async function loadPages(
  reader: Reader,
  node: string,
  begin: number,
  end: number,
): Promise<readonly PageLookup[]> {
  const numbers = Array.from({ length: Math.max(0, end - begin) }, (_, index) => begin + index);
  const records = await loadRecords(
    reader,
    'audit',
    numbers.flatMap((number) => pageIds(node, number)),
  );
  return numbers.map((number) => findPage(node, number, (id) => records.get(id)));
}

/** A line from a clock that was ahead sorts as if it had the time of the line after it. */
function lineAt({ node, page, left, untilMs }: Trail): Line {
  const text = page.lines[left - 1]!;
  const number = String(page.first + left - 1).padStart(12, '0');
  return { atMs: Math.min(timeOf(text), untilMs), id: `${node}/${number}`, text };
}

function timeOf(line = '{}'): number {
  return Date.parse((JSON.parse(line) as { readonly at: string }).at);
}
