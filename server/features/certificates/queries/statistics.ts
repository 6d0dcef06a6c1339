// CA statistics: upcoming expiries and their renewals, issuance, and failures by reason. The
// certificates that Akamu issues to itself are not counted. Invariant: the figures carry the time
// they were computed, and are cached for many times as long as that took, so frequent requests
// cannot keep the database busy.

import { setTimeout as sleep } from 'node:timers/promises';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { MANUAL, SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { type IssuerStanding, standingOf } from '../../../../core/features/ca/standing.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { LONG_LIST, loadRecords, type Sql } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { STATISTICS } from '../api/schemas/statistics.ts';
import { findPositions } from './certificates.ts';
import { describeProblem } from './problems.ts';
import { notRenewedAt, Renewals } from './renewals.ts';
import { findUnrenewed, needingRenewal } from './unrenewed.ts';
import { countUntrusted, hasUntrustedChain } from './untrusted.ts';

declare module '../../../api/route.ts' {
  interface ServerSide {
    readonly statistics: StatisticsService;
  }
}

export type Week = Statistics['weeks'][number];
type Reason = Statistics['reasons'][number];
export type Statistics = Infer<typeof STATISTICS>;

const WEEK_MS = 7 * DAY_MS;
const WEEKS = 13;
/** Clients renew in the last third of a certificate's lifetime, or in its last month. */
const WEEKS_DUE = 5;
const DAYS = 30;
const MIN_AGE_MS = 2_000;
/** How long a request waits for fresh figures, including the time to reopen an idle connection. */
const TIMEOUT_MS = 1_500;
/** Counting may take at most 1/SHARE of the time. */
const SHARE = 50;

type Count<T> = (reader: Reader, nowMs: number) => Promise<T>;

interface CacheEntry<T> {
  latest?: T;
  counting?: Promise<T> | undefined;
  /** When `latest` was counted, and until when it is used. */
  doneMs: number;
  dueMs: number;
}

/** Caches the result of each counting function. It has its own reader, because counting can take seconds. */
export class StatisticsService {
  readonly #reader: Reader;
  readonly #nowMs: () => number;
  #issuers: readonly IssuerStanding[] = [];
  readonly #cache = new WeakMap<Count<unknown>, CacheEntry<unknown>>();
  readonly #countAll: Count<Statistics> = (reader, nowMs) => countAll(reader, nowMs, this.#issuers);

  constructor(reader: Reader, nowMs: () => number = Date.now) {
    this.#reader = reader;
    this.#nowMs = nowMs;
  }

  /** The cached result of `countAll`. */
  all(issuers: readonly IssuerStanding[]): Promise<Statistics> {
    this.#issuers = issuers;
    return this.get(this.#countAll);
  }

  /** On a large database, returns the cached figures while new ones are being computed. */
  async get<T>(count: Count<T>, minAgeMs: number = MIN_AGE_MS): Promise<T> {
    const entry = this.#cache.getOrInsert(count, { doneMs: 0, dueMs: 0 }) as CacheEntry<T>;
    const nowMs = this.#nowMs();
    if (nowMs >= entry.dueMs || nowMs < entry.doneMs)
      entry.counting ??= this.#refresh(entry, count, minAgeMs);
    const { latest, counting } = entry;
    if (latest === undefined || counting === undefined) return latest ?? (await counting!);
    const timeout = sleep(TIMEOUT_MS, latest, { ref: false });
    return Promise.race([counting.catch(() => latest), timeout]);
  }

  close(): Promise<void> {
    return this.#reader.close();
  }

  async #refresh<T>(entry: CacheEntry<T>, count: Count<T>, minAgeMs: number): Promise<T> {
    try {
      // Opening the connection says nothing about the cost of counting.
      await this.#reader.rows('SELECT 1');
      const beganMs = this.#nowMs();
      entry.latest = await count(this.#reader, beganMs);
      entry.doneMs = this.#nowMs();
      entry.dueMs = entry.doneMs + Math.max(minAgeMs, SHARE * (entry.doneMs - beganMs));
      return entry.latest;
    } finally {
      entry.counting = undefined;
    }
  }
}

export async function countAll(
  reader: Reader,
  nowMs: number,
  issuers: readonly IssuerStanding[] = [],
): Promise<Statistics> {
  const todayMs = nowMs - (nowMs % DAY_MS);
  const firstMs = todayMs - (DAYS - 1) * DAY_MS;
  const except = hasUntrustedChain(reader, issuers, nowMs);
  const weekly = (rows: Sql, ...more: string[]): Promise<Counts> => {
    const spans = { firstMs: todayMs, spanMs: WEEK_MS, spans: WEEKS, except };
    return perSpan(reader, rows, spans, nowMs, ...more);
  };
  const ending = await weekly(ofTerm(TERMS.ends, nowMs));
  const revoked = await weekly(ofTerm(TERMS.revoked, nowMs));
  const notRenewed = await weekly(notRenewedAt(reader, nowMs), 'sum(is_due)');
  const managed = await managedNotRenewed(reader, nowMs, todayMs, issuers);
  const unrenewed = await findUnrenewed(reader, nowMs);
  const overdue = needingRenewal(unrenewed, 'overdue');
  const overdueWeeks = overdue
    .filter((each) => standingOf({ ...each, isRevoked: false }, issuers, nowMs) === 'valid')
    .map(({ notAfterMs }) => Math.floor((notAfterMs - todayMs) / WEEK_MS));
  const untrusted = await countUntrusted(reader, issuers, nowMs);
  const issued = await issuedPerDay(reader, firstMs);
  const failed = await perSpan(reader, FAILED, { firstMs, spanMs: DAY_MS, spans: DAYS });
  const count = async (term: string, sinceMs: number): Promise<number> => {
    const sql = `SELECT count(*) FROM search_terms WHERE term = ? AND at_ms > ? AND id NOT IN (${OWN})`;
    return Number((await reader.rows(sql, [term, sinceMs, sinceMs]))[0]?.[0]);
  };
  // Earlier releases left two rows for an account that two nodes had created.
  const accounts = 'SELECT count(DISTINCT id) FROM search_terms WHERE term = ?';
  return {
    countedMs: nowMs,
    valid: (await count(TERMS.ends, nowMs)) - (await count(TERMS.revoked, nowMs)) - untrusted,
    untrusted,
    overdue: overdue.length,
    missed: needingRenewal(unrenewed, 'missed').length,
    accounts: Number((await reader.rows(accounts, [TERMS.opened]))[0]?.[0]),
    weeks: Array.from({ length: WEEKS }, (_, at) => ({
      fromMs: todayMs + at * WEEK_MS,
      untilMs: todayMs + (at + 1) * WEEK_MS,
      ending: countOf(ending, at) - countOf(revoked, at),
      notRenewed: countOf(notRenewed, at) + countOf(managed, at),
      due: at < WEEKS_DUE ? countOf(notRenewed, at, 1) + countOf(managed, at, 1) : 0,
      overdue: overdueWeeks.filter((week) => week === at).length,
    })),
    days: Array.from({ length: DAYS }, (_, at) => ({
      fromMs: firstMs + at * DAY_MS,
      issued: issued[at]!,
      failed: countOf(failed, at),
    })),
    reasons: await reasonsSince(reader, firstMs),
  };
}

/** Counts by week what `notRenewedAt` leaves out, because SQL cannot compare subjects. */
async function managedNotRenewed(
  reader: Reader,
  nowMs: number,
  todayMs: number,
  issuers: readonly IssuerStanding[],
): Promise<Counts> {
  const counts = new Map<number, readonly number[]>();
  const endsBeforeMs = todayMs + WEEKS * WEEK_MS;
  const search = { state: 'valid', endsBeforeMs, issuers, limit: Infinity } as const;
  const renewals = new Renewals(reader, nowMs, undefined);
  for (const account of [IMPORTED, MANUAL]) {
    const positions = await findPositions(reader, { ...search, account }, nowMs);
    for (let at = 0; at < positions.length; at += LONG_LIST) {
      // This leaves out damaged rows, which cannot be loaded.
      const intact = await renewals.visible(positions.slice(at, at + LONG_LIST));
      const serials = intact.map(({ id }) => id);
      const records = await loadRecords(reader, 'certificate', serials);
      for (const record of await renewals.notRenewedAmong([...records.values()])) {
        const { notBeforeMs, notAfterMs } = certificateSpec(record);
        const week = Math.floor((notAfterMs - todayMs) / WEEK_MS);
        const isDue = 3 * (notAfterMs - nowMs) <= notAfterMs - notBeforeMs;
        counts.set(week, [countOf(counts, week) + 1, countOf(counts, week, 1) + Number(isDue)]);
      }
    }
  }
  return counts;
}

/** Selects the times of failures within a range. */
const FAILED: Sql = {
  sql: `SELECT at_ms FROM search_terms
    WHERE term >= '${TERMS.failed}' AND term < 'failed;' AND at_ms >= ? AND at_ms < ?`,
  values: [],
};

/** Selects Akamu's own certificates that expire at or after a given time. There are few of them. */
const OWN = `SELECT own.id FROM search_terms own
  WHERE own.term = '${TERMS.account}${SERVER}' AND own.at_ms >= ?`;

function ofTerm(term: string, nowMs: number): Sql {
  const sql = `SELECT at_ms, id FROM search_terms
    WHERE term = ? AND id NOT IN (${OWN}) AND at_ms >= ? AND at_ms < ?`;
  return { sql, values: [term, nowMs] };
}

/**
 * A month of short-lived certificates far outnumbers the valid ones. Counting each day's index range is
 * several times faster than filtering and grouping the entries.
 */
async function issuedPerDay(reader: Reader, firstMs: number): Promise<readonly number[]> {
  const ownStarts = `SELECT (SELECT not_before_ms FROM certificates WHERE serial = found.id)
    FROM (${OWN}) found`;
  const ownDays = (await reader.rows(ownStarts, [firstMs])).map(([ms]) =>
    Math.floor((Number(ms) - firstMs) / DAY_MS),
  );
  const sql = 'SELECT count(*) FROM search_terms WHERE term = ? AND at_ms >= ? AND at_ms < ?';
  const counts: number[] = [];
  for (let day = 0; day < DAYS; day++) {
    const fromMs = firstMs + day * DAY_MS;
    const [row] = await reader.rows(sql, [TERMS.issued, fromMs, fromMs + DAY_MS]);
    counts.push(Number(row?.[0]) - ownDays.filter((each) => each === day).length);
  }
  return counts;
}

/** By span number: the row count, followed by any other sums. */
type Counts = ReadonlyMap<number, readonly number[]>;

function countOf(counts: Counts, span: number, which = 0): number {
  return counts.get(span)?.[which] ?? 0;
}

interface Spans {
  readonly firstMs: number;
  readonly spanMs: number;
  readonly spans: number;
  /** The condition under which the row `t` is left out. */
  readonly except?: Sql;
}

/** Counts the rows in each span and computes `sums`. The first span starts at `sinceMs`. */
async function perSpan(
  reader: Reader,
  rows: Sql,
  { firstMs, spanMs, spans, except }: Spans,
  sinceMs: number = firstMs,
  ...sums: readonly string[]
): Promise<Counts> {
  // Integer division differs between databases, but the remainder does not.
  const sql = `SELECT span, ${['count(*)', ...sums].join(', ')} FROM
    (SELECT t.*, (at_ms - ?) - (at_ms - ?) % ${spanMs} AS span FROM (${rows.sql}) t
      ${except ? `WHERE NOT ${except.sql}` : ''}) spans
    GROUP BY span`;
  const values = [firstMs, firstMs, ...rows.values, sinceMs, firstMs + spans * spanMs];
  const counts = await reader.rows(sql, [...values, ...(except?.values ?? [])]);
  return new Map(counts.map(([span, ...found]) => [Number(span) / spanMs, found.map(Number)]));
}

async function reasonsSince(reader: Reader, firstMs: number): Promise<readonly Reason[]> {
  const sql = `SELECT term, count(*) FROM (SELECT term FROM search_terms
    WHERE term >= '${TERMS.failed}' AND term < 'failed;' AND at_ms >= ?) found GROUP BY term`;
  const rows = await reader.rows(sql, [firstMs]);
  const reasons = rows.map(([term, count]) => {
    const type = String(term).slice(TERMS.failed.length);
    return { type, words: describeProblem(type), count: Number(count) };
  });
  return reasons.sort((a, b) => b.count - a.count || (a.type < b.type ? -1 : 1));
}
