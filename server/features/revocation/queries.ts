// Queries for recalls: their progress, their certificates, and the candidates for replacing those.
// It only reads; core/features/revocation/ decides what is replaced and what is revoked.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import {
  endKey,
  isEnded,
  type Recall,
  recallOf,
  recallStartMs,
  replacedMsOf,
} from '../../../core/features/acme/records/recall.ts';
import { certificateSpec } from '../../../core/features/acme/records/records.ts';
import { isOperatorManaged, serialKey } from '../../../core/features/acme/records/same-holder.ts';
import { successorTerm, TERMS, termOf } from '../../../core/features/acme/records/search-terms.ts';
import {
  type Candidate,
  candidateOf,
  findReplaced,
  firstRecallMs,
  hasNamedSuccessor,
  isValid,
} from '../../../core/features/revocation/replacement.ts';
import { primaryNames } from '../../../core/lib/names/imported-names.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { chunks, loadRecords, oneOf, paddedChunks } from '../../api/find.ts';
import type { Infer } from '../../api/schema.ts';
import { type ChangeSource, QueryCache } from '../../node/query-cache.ts';
import { REPLACED, REVOKED, WAITING } from '../certificates/queries/certificates.ts';
import { allWithTerms, type Hit, queryHits } from '../certificates/queries/hits.ts';
import { resolveTerms } from '../certificates/queries/patterns.ts';
import { DIALECTS } from '../certificates/queries/renewals.ts';
import type { RECALLS } from './schemas.ts';

export type RecallItem = Infer<typeof RECALLS>['items'][number];

/** One page of recalled certificates, in index order. */
export interface RecalledPage {
  readonly records: readonly StoredRecord[];
  /** The cursor for the next page; undefined on the last page. */
  readonly next: Cursor | undefined;
}

export type Cursor = Hit;

const PAGE = 200;
/** One certificate describes its recall; the others are spares for rows that were lost or just changed. */
const SAMPLES = 10;
/** The result for a name with more certificates than this is kept for the following pages. */
const CACHED_FROM = 10;
/** The parameter is the current time. */
const LIVE = `t.at_ms > ? AND NOT ${REVOKED}`;
const NEVER = Number.MAX_SAFE_INTEGER;
const BEYOND = `${TERMS.recall.slice(0, -1)};`;

/** All recalls, the newest first. */
export async function findRecalls(
  reader: Reader,
  nowMs: number,
): Promise<{ readonly items: readonly RecallItem[] }> {
  const count = (condition: string): string => `sum(CASE WHEN ${condition} THEN 1 ELSE 0 END)`;
  const sql = `SELECT t.term, count(*), ${count(REPLACED)}, ${count(REVOKED)}, ${count(WAITING)},
    ${count(LIVE)} FROM search_terms t WHERE t.term >= ? AND t.term < ? GROUP BY t.term`;
  const rows = await reader.rows(sql, [nowMs, nowMs, TERMS.recall, BEYOND]);
  const stale = await staleRecallTerms(reader, nowMs);
  const items: RecallItem[] = [];
  for (const [term, ...counts] of rows) {
    const moved = stale.get(String(term)) ?? [];
    const [total = 0, replaced = 0, revoked = 0, waiting = 0, valid = 0] = counts.map((sum, at) => {
      return Number(sum) - moved.filter(({ countsIn }) => countsIn[at]).length;
    });
    const skipped = new Set(moved.map(({ id }) => id));
    const recall = await recallNamed(reader, String(term), skipped, nowMs);
    if (recall === undefined) continue;
    const { kind, id } = endKey(recall.id);
    const end = (await loadRecords(reader, kind, [id])).get(id);
    const isEnding = recall.isOver !== true && isEnded(recall, end);
    const state = isEnding && ({ isOver: true, isEnding } as const);
    const { startedMs: _, ...shown } = { startedMs: 0, ...recall, atMs: recallStartMs(recall) };
    items.push({ ...shown, ...state, total, replaced, revoked, waiting, valid });
  }
  return { items: items.sort((a, b) => b.atMs - a.atMs) };
}

interface StaleTerm {
  readonly term: string;
  readonly id: string;
  /** Whether it was counted in total, replaced, revoked, waiting and valid. */
  readonly countsIn: readonly boolean[];
}

/** Earlier releases kept the old term when a certificate moved to another recall. Grouped by term. */
async function staleRecallTerms(reader: Reader, nowMs: number): Promise<Map<string, StaleTerm[]>> {
  const sql = `SELECT term, at_ms, id FROM (SELECT term, at_ms, id, count(*) OVER (PARTITION BY id) AS n
    FROM search_terms WHERE term >= ? AND term < ?) t WHERE n > 1`;
  const hits = await queryHits(reader, sql, [TERMS.recall, BEYOND]);
  const stale: StaleTerm[] = [];
  for (const part of chunks(hits, PAGE)) {
    const ids = part.map(({ id }) => id);
    const records = await loadRecords(reader, 'certificate', ids);
    for (const { term, id } of part) {
      const record = records.get(id);
      if (record === undefined || recallTermOf(record) === term) continue;
      const isReplaced = replacedMsOf(record) !== undefined;
      const isLive = isValid(record, nowMs);
      const isRevoked = CERTIFICATE.read(record, 'status') === 'revoked';
      const countsIn = [true, isReplaced, isRevoked, isLive && !isReplaced, isLive];
      stale.push({ term, id, countsIn });
    }
  }
  return Map.groupBy(stale, ({ term }) => term);
}

/** Whether any certificate is part of a recall of this name, running or ended. */
export async function isRecall(reader: Reader, name: string): Promise<boolean> {
  const sql = 'SELECT 1 FROM search_terms WHERE term = ? LIMIT 1';
  return (await reader.rows(sql, [TERMS.recall + name])).length > 0;
}

/** A recall as recorded in its certificate that expires last, apart from the `skipped` ones. */
async function recallNamed(
  reader: Reader,
  term: string,
  skipped: ReadonlySet<string>,
  nowMs: number,
): Promise<Recall | undefined> {
  // A recall can be extended under other terms. It is described by the next revocation that it has due.
  const { revokeMs, integer } = DIALECTS[reader.dialect];
  const due = `SELECT coalesce(CAST(${revokeMs} AS ${integer}),
      CASE WHEN fields LIKE '%"revokesReplaced":true%' THEN ${NEVER - 2} ELSE ${NEVER - 1} END)
    FROM records r WHERE kind = 'certificate' AND r.id = t.id AND fields NOT LIKE '%"isOver":true%'`;
  const sql = `SELECT term, at_ms, id FROM search_terms t WHERE term = ?
    ORDER BY coalesce(CASE WHEN ${LIVE} THEN (${due}) END, ${NEVER}), at_ms DESC, id DESC LIMIT ?`;
  const hits = await queryHits(reader, sql, [term, nowMs, skipped.size + SAMPLES]);
  const ids = hits
    .map(({ id }) => id)
    .filter((id) => !skipped.has(id))
    .slice(0, SAMPLES);
  const records = await loadRecords(reader, 'certificate', ids);
  const found = ids
    .flatMap((id) => records.get(id) ?? [])
    .find((one) => recallTermOf(one) === term);
  return found && CERTIFICATE.read(found, 'recall');
}

function recallTermOf(record: StoredRecord): string | undefined {
  const recall = CERTIFICATE.read(record, 'recall');
  return recall && TERMS.recall + recall.id;
}

/** A page of recalled certificates that are still valid, optionally from one recall only. */
export async function recalledAfter(
  reader: Reader,
  cursor: Cursor | undefined,
  nowMs: number,
  recall?: string,
): Promise<RecalledPage> {
  const { term, atMs, id } = cursor ?? { term: TERMS.recall + (recall ?? ''), atMs: nowMs, id: '' };
  const recalls =
    recall === undefined
      ? await resolveTerms(reader, TERMS.recall, '*')
      : oneOf('t.term', [TERMS.recall + recall]);
  if (recalls.values.length === 0) return { records: [], next: undefined };
  const sql = `SELECT t.term, t.at_ms, t.id FROM search_terms t WHERE ${recalls.sql}
      AND t.term >= ? AND (t.term > ? OR t.at_ms > ? OR (t.at_ms = ? AND t.id > ?))
      AND t.at_ms > ? AND NOT ${REVOKED} ORDER BY t.term, t.at_ms, t.id LIMIT ${PAGE}`;
  const hits = await queryHits(reader, sql, [...recalls.values, term, term, atMs, atMs, id, nowMs]);
  const ids = hits.map((hit) => hit.id);
  const found = await loadRecords(reader, 'certificate', ids);
  const records = hits.flatMap((hit) => {
    const record = found.get(hit.id);
    return record && recallOf(record) && recallTermOf(record) === hit.term ? [record] : [];
  });
  return { records, next: hits[PAGE - 1] };
}

/** Looks for an active recall, without reading the history of past recalls again and again. */
export class RecallSearch {
  readonly #lastPage = new QueryCache<RecalledPage>([CERTIFICATE]);

  /** False if no valid certificate is recalled. */
  async mayFindActive(reader: Reader, node: ChangeSource, nowMs: number): Promise<boolean> {
    const { records, next } = await this.#lastPage.read(node, { nowMs }, (previous) => {
      if (previous?.records.length !== 0) return recalledAfter(reader, undefined, nowMs);
      // Time alone recalls no certificate, so the search continues after an empty page.
      return previous.next ? recalledAfter(reader, previous.next, nowMs) : previous;
    });
    // A page can be empty if it covered only recalls that have ended.
    return records.length > 0 || next !== undefined;
  }
}

/** By name, the serial numbers of its recalled certificates that have been replaced. */
export type ReplacedByName = Map<string, ReadonlySet<string>>;

/**
 * The serial numbers of the records that have been replaced but are not marked yet. Pass the same
 * `cache` for all pages of one pass, so that a name shared by many certificates is read only once.
 */
export async function replacedAmong(
  reader: Reader,
  records: readonly StoredRecord[],
  nowMs: number,
  cache: ReplacedByName = new Map(),
): Promise<readonly string[]> {
  const replaced: string[] = [];
  const unmarked = records.filter((record) => replacedMsOf(record) === undefined);
  const renewed = await renewedByOperators(reader, unmarked, nowMs);
  for (const [name, group] of Map.groupBy(unmarked, fleetName)) {
    let serials = cache.get(name);
    // Many clients do not say which certificate a new one replaces (RFC 9773 §5).
    if (serials === undefined && !group.every(hasNamedSuccessor)) {
      const history = await historyOf(reader, name, recallStartMs(recallOf(group[0]!)!), nowMs);
      serials = new Set(findReplaced(history));
      if (history.length > CACHED_FROM) cache.set(name, serials);
    }
    for (const record of group) {
      const { id } = record;
      if (hasNamedSuccessor(record) || renewed.has(id) || serials?.has(id)) replaced.push(id);
    }
  }
  return replaced;
}

/** A name that all certificates of its fleet have, whether or not they were imported. */
function fleetName(record: StoredRecord): string {
  return primaryNames(certificateSpec(record).identifiers)[0]?.value ?? '';
}

/** The records that `akamu cert renew` has replaced. A successor may spell their names differently. */
async function renewedByOperators(
  reader: Reader,
  records: readonly StoredRecord[],
  nowMs: number,
): Promise<ReadonlySet<string>> {
  const managed = records.filter((record) => isOperatorManaged(certificateSpec(record).account));
  const serials: string[] = [];
  for (const terms of paddedChunks(managed.map(({ id }) => successorTerm(serialKey(id))))) {
    const hits = await queryHits(reader, allWithTerms(terms), [...terms, nowMs]);
    for (const { id } of hits) serials.push(id);
  }
  const successors = await loadRecords(reader, 'certificate', serials);
  return new Set(
    findReplaced([...managed, ...successors.values()].map((one) => candidateOf(one, nowMs))),
  );
}

/**
 * The certificates of a name that had not expired when the first of its open recalls started. `sinceMs`
 * is the start of one of these recalls.
 */
async function historyOf(
  reader: Reader,
  name: string,
  sinceMs: number,
  nowMs: number,
): Promise<readonly Candidate[]> {
  const sql = 'SELECT id FROM search_terms WHERE term = ? AND at_ms > ? AND at_ms <= ?';
  const entries: Candidate[] = [];
  const read = async (afterMs: number, untilMs: number): Promise<void> => {
    const rows = await reader.rows(sql, [termOf(TERMS.name, name), afterMs, untilMs]);
    for (let at = 0; at < rows.length; at += PAGE) {
      const ids = rows.slice(at, at + PAGE).map(([id]) => String(id));
      const records = await loadRecords(reader, 'certificate', ids);
      for (const record of records.values()) entries.push(candidateOf(record, nowMs));
    }
  };
  const fromMs = Math.min(sinceMs, nowMs);
  await read(fromMs, Number.MAX_SAFE_INTEGER);
  const firstMs = firstRecallMs(entries);
  if (firstMs < fromMs) await read(firstMs, fromMs);
  return entries;
}
