// Decides which certificates have been renewed: `Renewals` for the rows of a search, `notRenewedAt` for
// the statistics, which cover all certificates at once.
// Invariant: a name of a certificate counts as renewed if the same account has another certificate for
// it that was issued later, is not revoked, and expires later or is still valid. (Clients switch between
// long-lived and short-lived certificates.) For an imported certificate, any account will do,
// and its notBefore counts as an hour earlier, because other CAs backdate less than we do.
// Never here: a self-join, which is quadratic when many certificates share a name.

import { MAX_TERM_LENGTH } from '../../../../core/crdt/columns.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { holderOf } from '../../../../core/features/acme/records/certificate-holder.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { TERMS, termOf } from '../../../../core/features/acme/records/search-terms.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import {
  groupBy,
  LONG_LIST,
  loadRecords,
  paddedChunks,
  placeholders,
  type Sql,
} from '../../../api/find.ts';
import type { Named } from './names.ts';

/** A row of `search_terms` for a certificate; `atMs` is its expiry. */
export interface Hit {
  readonly term: string;
  readonly atMs: number;
  readonly id: string;
}

/** The fields that the search index does not have. */
interface Summary {
  readonly account: string;
  readonly notBeforeMs: number;
  readonly isRevoked: boolean;
}

/** Selects certificates of some names. Its parameters are the names' terms and the earliest expiry. */
type Candidates = (terms: readonly string[]) => string;

const allOfNames: Candidates = (terms) => `SELECT term, at_ms, id FROM search_terms
  WHERE term IN (${placeholders(terms)}) AND at_ms > ?`;
const latestOfNames: Candidates = (terms) => `SELECT t.term, t.at_ms, t.id
  FROM (SELECT term, max(at_ms) AS at_ms FROM search_terms
    WHERE term IN (${placeholders(terms)}) AND at_ms > ? GROUP BY term) latest
  JOIN search_terms t ON t.term = latest.term AND t.at_ms = latest.at_ms`;

/**
 * Answers as if certificates of CAs outside `cas` did not exist. It reads each certificate at most once,
 * so use an instance for one batch of hits only.
 */
export class Renewals {
  readonly #reader: Reader;
  readonly #nowMs: number;
  readonly #cas: readonly string[] | undefined;
  /** Whether a revoked certificate counts as a renewal too. */
  readonly #countsRevoked: boolean;
  /** Undefined for a certificate that is missing or belongs to another CA. */
  readonly #summaries = new Map<string, Summary | undefined>();

  constructor(
    reader: Reader,
    nowMs: number,
    cas: readonly string[] | undefined,
    { countsRevoked = false } = {},
  ) {
    this.#reader = reader;
    this.#nowMs = nowMs;
    this.#cas = cas;
    this.#countsRevoked = countsRevoked;
  }

  /** The hits whose certificate exists and belongs to one of the CAs. */
  async visible(hits: readonly Hit[]): Promise<readonly Hit[]> {
    const unread = [...new Set(hits.map(({ id }) => id))].filter((id) => !this.#summaries.has(id));
    for (const id of unread) this.#summaries.set(id, undefined);
    for (const ids of paddedChunks(unread)) {
      const sql = `SELECT serial, ca, account, not_before_ms, status FROM certificates
        WHERE serial IN (${placeholders(ids)})`;
      for (const [id, ca, account, notBeforeMs, status] of await this.#reader.rows(sql, ids)) {
        if (typeof ca !== 'string' || !isWithin(this.#cas, ca)) continue;
        const summary = {
          account: String(account),
          notBeforeMs: Number(notBeforeMs) - (account === IMPORTED ? CLOCK_GRACE_MS : 0),
          isRevoked: status === 'revoked',
        };
        this.#summaries.set(String(id), summary);
      }
    }
    return hits.filter(({ id }) => this.#summaries.get(id) !== undefined);
  }

  /** Filters hits on name terms to the visible ones whose name has not been renewed, in order. */
  async notRenewed(hits: readonly Hit[]): Promise<readonly Hit[]> {
    // The certificate that expires last usually renews all others, which spares reading them.
    const left = await this.#withoutSuccessor(await this.visible(hits), latestOfNames);
    return this.#withoutSuccessor(left, allOfNames);
  }

  /** The hits that none of the certificates selected by `select` has renewed. */
  async #withoutSuccessor(hits: readonly Hit[], select: Candidates): Promise<readonly Hit[]> {
    const byName = groupBy(hits, ({ term }) => term);
    const renewed = new Set<Hit>();
    for (const terms of paddedChunks([...byName.keys()])) {
      const matching = terms.flatMap((term) => byName.get(term) ?? []);
      const sinceMs = matching.reduce((min, { atMs }) => Math.min(min, atMs), this.#nowMs);
      const candidates = await queryHits(this.#reader, select(terms), [...terms, sinceMs]);
      const found = await this.visible(candidates);
      for (const [term, successors] of groupBy(found, (hit) => hit.term)) {
        for (const hit of this.#renewedBy(successors, byName.get(term)!)) renewed.add(hit);
      }
    }
    return hits.filter((hit) => !renewed.has(hit));
  }

  /** Sweeps both lists of one name from the latest expiry to the earliest. */
  #renewedBy(successors: readonly Hit[], hits: readonly Hit[]): readonly Hit[] {
    const unseen = successors.toSorted((a, b) => a.atMs - b.atMs);
    /** The latest notBefore so far, by account. */
    const newest = new Map<string, number>();
    const isRenewed = ({ atMs, id }: Hit): boolean => {
      while (unseen.length > 0 && unseen.at(-1)!.atMs > Math.min(atMs, this.#nowMs)) {
        const { account, notBeforeMs, isRevoked } = this.#summaries.get(unseen.pop()!.id)!;
        if (isRevoked && !this.#countsRevoked) continue;
        for (const owner of account === SERVER ? [account] : [account, IMPORTED]) {
          newest.set(owner, Math.max(newest.get(owner) ?? -Infinity, notBeforeMs));
        }
      }
      const { account, notBeforeMs } = this.#summaries.get(id)!;
      return (newest.get(account) ?? -Infinity) > notBeforeMs;
    };
    return hits.toSorted((a, b) => b.atMs - a.atMs).filter(isRenewed);
  }
}

/**
 * The serial numbers of the certificates that have expired since `sinceMs`, and of the unexpired ones
 * that share a name with those. Time alone cannot change whether any other counts as renewed.
 * Undefined if so many have expired that the caller should search again.
 */
export async function affectedByExpiries(
  reader: Reader,
  sinceMs: number,
  nowMs: number,
): Promise<ReadonlySet<string> | undefined> {
  const sql = `SELECT id FROM search_terms WHERE term = ? AND at_ms > ? AND at_ms <= ?
    LIMIT ${LONG_LIST + 1}`;
  const expired = (await reader.rows(sql, [TERMS.ends, sinceMs, nowMs])).map(([id]) => String(id));
  if (expired.length > LONG_LIST) return undefined;
  const records = await loadRecords(reader, 'certificate', expired);
  const names = new Set([...records.values()].flatMap(nameHits).map(({ term }) => term));
  const affected = new Set(expired);
  for (const terms of paddedChunks([...names])) {
    const hits = await queryHits(reader, allOfNames(terms), [...terms, nowMs]);
    for (const { id } of hits) affected.add(id);
  }
  return affected;
}

export function namesOf(record: StoredRecord): readonly string[] {
  return certificateSpec(record).identifiers.map(({ value }) => value);
}

/** The names, and what else identifies an imported certificate. */
export function namedAs(record: StoredRecord) {
  const { account, der } = certificateSpec(record);
  const holder = account === IMPORTED ? holderOf(der) : undefined;
  return {
    // An email address is often the UPN too.
    names: [...new Set([...namesOf(record), ...(holder?.principalNames ?? [])])],
    ...(holder && { commonNames: holder.commonNames }),
    ...(holder?.isCa && { isCa: true }),
  } satisfies Named;
}

/** A hit for each name of a certificate. */
export function nameHits(record: StoredRecord): readonly Hit[] {
  const atMs = certificateSpec(record).notAfterMs;
  return namesOf(record).map((name) => ({ term: termOf(TERMS.name, name), atMs, id: record.id }));
}

/** Runs a statement that selects term, time and id. */
export async function queryHits(
  reader: Reader,
  sql: string,
  values: Sql['values'],
): Promise<Hit[]> {
  const rows = await reader.rows(sql, values);
  return rows.map(([term, atMs, id]) => ({ term: `${term}`, atMs: Number(atMs), id: `${id}` }));
}

/**
 * `notBeforeMs` and `identifiers` are NULL for a damaged row. `head` is the first name in the JSON array
 * `rest`, and `tail` is the array without it.
 */
export const DIALECTS = {
  sqlite: {
    integer: 'INTEGER',
    notBeforeMs: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.made.value.notBeforeMs') END`,
    identifiers: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.made.value.identifiers') END`,
    head: `json_extract(rest, '$[0].value')`,
    tail: `json_remove(rest, '$[0]')`,
  },
  postgres: {
    integer: 'BIGINT',
    // Finding text is faster than parsing JSON.
    notBeforeMs: `substring(split_part(fields, '"notBeforeMs":', 2), '^[0-9]+')`,
    identifiers: `akamu_json(fields) #> '{made,value,identifiers}'`,
    head: `(rest #>> '{0,value}') COLLATE "C"`,
    tail: 'rest - 0',
  },
  mariadb: {
    integer: 'SIGNED',
    notBeforeMs: `JSON_VALUE(fields, '$.made.value.notBeforeMs')`,
    identifiers: `JSON_QUERY(fields, '$.made.value.identifiers')`,
    head: `JSON_VALUE(rest, '$[0].value')`,
    tail: `JSON_REMOVE(rest, '$[0]')`,
  },
};

/**
 * The valid certificates that are their account's newest for a name, each once, and whether they are due.
 * These are the ones that findCertificates lists as not renewed, apart from Akamu's own. The statement
 * ends with two more parameters, for the range of expiry times.
 */
export function notRenewedAt({ dialect }: Reader, nowMs: number): Sql {
  const { integer, notBeforeMs, identifiers, head, tail } = DIALECTS[dialect];
  // MariaDB sorts unbounded text on disk.
  const bounded = (text: string): string => `substr(${text}, 1, ${MAX_TERM_LENGTH})`;
  // Column `name` joins the names with commas, but a name can contain one too. If there is a comma, the
  // recursion takes the names from the record's fields, one in each step.
  const sql = `WITH RECURSIVE live (id, at_ms, began_ms, account, name, rest) AS (
      SELECT id, CAST(expires_ms AS ${integer}), CAST(${notBeforeMs} AS ${integer}),
          ${bounded('owner')}, CASE WHEN name NOT LIKE '%,%' THEN name END,
          CASE WHEN name LIKE '%,%' THEN ${identifiers} END
        FROM records WHERE kind = 'certificate' AND expires_ms > ?
          AND state <> 'revoked' AND owner <> '${SERVER}' AND name <> ''
      UNION ALL SELECT id, at_ms, began_ms, account, ${head}, ${tail}
        FROM live WHERE ${head} IS NOT NULL)
    SELECT DISTINCT at_ms, id, CASE WHEN 3 * (at_ms - ?) <= at_ms - began_ms THEN 1 ELSE 0 END AS is_due
    FROM (SELECT at_ms, id, began_ms,
      CASE WHEN account = '${IMPORTED}'
        THEN rank() OVER (PARTITION BY ${bounded('lower(name)')} ORDER BY
          began_ms - CASE WHEN account = '${IMPORTED}' THEN ${CLOCK_GRACE_MS} ELSE 0 END DESC)
        ELSE rank() OVER (PARTITION BY ${bounded('lower(name)')}, account ORDER BY began_ms DESC)
      END AS place
      FROM live WHERE name IS NOT NULL) ranked
    WHERE place = 1 AND at_ms >= ? AND at_ms < ?`;
  return { sql, values: [nowMs, nowMs] };
}
