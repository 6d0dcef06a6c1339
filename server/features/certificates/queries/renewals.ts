// Finds out which certificates have been renewed: `Renewals` for the rows of a search, `notRenewedAt` for
// the statistics, which cover all ACME certificates at once.
// Invariant: a name of a certificate counts as renewed if the same holder has a successor for it that is
// not revoked. The holder of an ACME certificate is its account, so its record is never read here.
// Never here: a self-join, which is quadratic when many certificates share a name.

import { MAX_TERM_LENGTH } from '../../../../core/crdt/columns.ts';
import type { Draft, StoredRecord } from '../../../../core/crdt/record.ts';
import { holderOf } from '../../../../core/features/acme/records/certificate-holder.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import {
  isOperatorManaged,
  predecessorsOf,
} from '../../../../core/features/acme/records/same-holder.ts';
import { TERMS, termOf } from '../../../../core/features/acme/records/search-terms.ts';
import { MANUAL, SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { Successors } from '../../../../core/features/acme/records/successors.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { LONG_LIST, loadRecords, paddedChunks, placeholders, type Sql } from '../../../api/find.ts';
import {
  allWithTerms,
  type Hit,
  HitCache,
  type HitQuery,
  latestWithTerms,
  queryHits,
} from './hits.ts';
import { HolderRenewals } from './holder-renewals.ts';
import type { Named } from './names.ts';

/** The fields that the search index does not have. */
interface Summary {
  readonly account: string;
  readonly notBeforeMs: number;
  readonly isRevoked: boolean;
}

interface Options {
  readonly countsRevoked?: boolean;
  readonly hitCache?: HitCache | undefined;
}

/** Answers as if certificates of CAs outside `cas` did not exist. Use an instance for one search only. */
export class Renewals {
  readonly #reader: Reader;
  readonly #nowMs: number;
  readonly #cas: readonly string[] | undefined;
  /** Whether a revoked certificate counts as a renewal too. */
  readonly #countsRevoked: boolean;
  /** Undefined for a certificate that is missing or belongs to another CA. */
  readonly #summaries = new Map<string, Summary | undefined>();
  readonly #holders: HolderRenewals;

  constructor(
    reader: Reader,
    nowMs: number,
    cas: readonly string[] | undefined,
    { countsRevoked = false, hitCache = new HitCache() }: Options = {},
  ) {
    this.#reader = reader;
    this.#nowMs = nowMs;
    this.#cas = cas;
    this.#countsRevoked = countsRevoked;
    this.#holders = new HolderRenewals(reader, nowMs, (hits) => this.#eligible(hits), hitCache);
  }

  /** The hits whose certificate exists and belongs to one of the CAs. */
  async visible<T extends Pick<Hit, 'id'>>(hits: readonly T[]): Promise<readonly T[]> {
    const unread = [...new Set(hits.map(({ id }) => id))].filter((id) => !this.#summaries.has(id));
    for (const id of unread) this.#summaries.set(id, undefined);
    const fields = DIALECTS[this.#reader.dialect];
    for (const ids of paddedChunks(unread)) {
      const sql = `SELECT id, ${fields.ca}, owner, ${fields.notBeforeMs}, state FROM records
        WHERE kind = 'certificate' AND id IN (${placeholders(ids)})`;
      for (const [id, ca, account, notBeforeMs, status] of await this.#reader.rows(sql, ids)) {
        if (typeof ca !== 'string' || !isWithin(this.#cas, ca)) continue;
        const summary = {
          account: String(account),
          notBeforeMs: Number(notBeforeMs),
          isRevoked: status === 'revoked',
        };
        this.#summaries.set(String(id), summary);
      }
    }
    return hits.filter(({ id }) => this.#summaries.get(id) !== undefined);
  }

  /** Filters certificates to the visible ones with a name that has not been renewed, in order. */
  async notRenewedAmong(records: readonly StoredRecord[]): Promise<readonly StoredRecord[]> {
    const hits = await this.notRenewed(records.flatMap(nameHits), records);
    const serials = new Set(hits.map(({ id }) => id));
    return records.filter(({ id }) => serials.has(id));
  }

  /**
   * Filters hits on name terms to the visible ones whose name has not been renewed, in order. The
   * records in `loaded` are not read again.
   */
  async notRenewed(
    hits: readonly Hit[],
    loaded: readonly StoredRecord[] = [],
  ): Promise<readonly Hit[]> {
    const visible = await this.visible(hits);
    const isManaged = ({ id }: Hit): boolean => isOperatorManaged(this.#summaries.get(id)!.account);
    const ofAccounts = visible.filter((hit) => !isManaged(hit));
    // The certificate that expires last usually renews all others, which spares reading them.
    const open = await this.#withoutSuccessor(ofAccounts, latestWithTerms);
    const left = new Set([
      ...(await this.#withoutSuccessor(open, allWithTerms)),
      ...(await this.#holders.notRenewed(visible.filter(isManaged), loaded)),
    ]);
    this.#summaries.clear();
    return visible.filter((hit) => left.has(hit));
  }

  /** The hits that no certificate of their account has renewed, among those that `select` finds. */
  async #withoutSuccessor(hits: readonly Hit[], select: HitQuery): Promise<readonly Hit[]> {
    const byName = Map.groupBy(hits, ({ term }) => term);
    const renewed = new Set<Hit>();
    for (const terms of paddedChunks([...byName.keys()])) {
      const matching = terms.flatMap((term) => byName.get(term) ?? []);
      const sinceMs = matching.reduce((min, { atMs }) => Math.min(min, atMs), this.#nowMs);
      const sql = select(terms, 'TRUE', this.#reader);
      const candidates = await queryHits(this.#reader, sql, [...terms, sinceMs]);
      const found = await this.#eligible(candidates);
      for (const [term, successors] of Map.groupBy(found, (hit) => hit.term)) {
        for (const hit of this.#renewedBy(successors, byName.get(term)!)) renewed.add(hit);
      }
    }
    return hits.filter((hit) => !renewed.has(hit));
  }

  /** The hits whose certificate may count as a successor. */
  async #eligible(hits: readonly Hit[]): Promise<readonly Hit[]> {
    const visible = await this.visible(hits);
    return visible.filter(({ id }) => this.#countsRevoked || !this.#summaries.get(id)!.isRevoked);
  }

  /** Both lists are for one name. */
  #renewedBy(candidates: readonly Hit[], hits: readonly Hit[]): readonly Hit[] {
    const successors = new Successors(this.#nowMs);
    for (const { id, atMs } of candidates) {
      const { account, notBeforeMs } = this.#summaries.get(id)!;
      successors.add({ serial: id, notBeforeMs, notAfterMs: atMs }, [account]);
    }
    return hits.filter(({ id, atMs }) => {
      const { account, notBeforeMs } = this.#summaries.get(id)!;
      return successors.hasRenewed({ serial: id, notBeforeMs, notAfterMs: atMs }, [account]);
    });
  }
}

/**
 * The serial numbers of the certificates that have expired since `sinceMs`, and of the unexpired ones
 * that those may have renewed. Time alone cannot change whether any other counts as renewed.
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
  const predecessors = [...records.values()].map(certificateSpec).flatMap(predecessorsOf);
  const affected = new Set([...expired, ...predecessors]);
  for (const terms of paddedChunks([...names])) {
    const hits = await queryHits(reader, allWithTerms(terms), [...terms, nowMs]);
    for (const { id } of hits) affected.add(id);
  }
  return affected;
}

function namesOf(record: Draft): readonly string[] {
  return certificateSpec(record).identifiers.map(({ value }) => value);
}

/** The names, and what else identifies an imported certificate. */
export function namedAs(record: Draft) {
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

/**
 * `ca`, `notBeforeMs` and `identifiers` are NULL for a damaged row. `head` is the first name in the JSON
 * array `rest`, and `tail` is the array without it. `recordsByExpiry` is the table to page through.
 */
export const DIALECTS = {
  sqlite: {
    recordsByExpiry: 'records',
    integer: 'INTEGER',
    ca: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.made.value.ca') END`,
    notBeforeMs: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.made.value.notBeforeMs') END`,
    revokeMs: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.recall.value.revokeMs') END`,
    identifiers: `CASE WHEN json_valid(fields) THEN json_extract(fields, '$.made.value.identifiers') END`,
    head: `json_extract(rest, '$[0].value')`,
    tail: `json_remove(rest, '$[0]')`,
  },
  postgres: {
    recordsByExpiry: 'records',
    integer: 'BIGINT',
    ca: `(akamu_json(fields) #>> '{made,value,ca}')`,
    // Finding text is faster than parsing JSON.
    notBeforeMs: `substring(split_part(fields, '"notBeforeMs":', 2), '^[0-9]+')`,
    revokeMs: `substring(split_part(fields, '"revokeMs":', 2), '^[0-9]+')`,
    identifiers: `akamu_json(fields) #> '{made,value,identifiers}'`,
    head: `(rest #>> '{0,value}') COLLATE "C"`,
    tail: 'rest - 0',
  },
  mariadb: {
    // With stale statistics, it would read the index from one end for each page.
    recordsByExpiry: 'records FORCE INDEX (records_by_expiry)',
    integer: 'SIGNED',
    ca: `JSON_VALUE(fields, '$.made.value.ca')`,
    notBeforeMs: `JSON_VALUE(fields, '$.made.value.notBeforeMs')`,
    revokeMs: `JSON_VALUE(fields, '$.recall.value.revokeMs')`,
    identifiers: `JSON_QUERY(fields, '$.made.value.identifiers')`,
    head: `JSON_VALUE(rest, '$[0].value')`,
    tail: `JSON_REMOVE(rest, '$[0]')`,
  },
};

/**
 * The valid ACME certificates that are their account's newest for a name, each once, and whether they
 * are due. These are the ones that findCertificates lists as not renewed. The statement ends
 * with two more parameters, for the range of expiry times.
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
          AND state <> 'revoked' AND owner NOT IN ('${SERVER}', '${IMPORTED}', '${MANUAL}')
          AND name <> ''
      UNION ALL SELECT id, at_ms, began_ms, account, ${head}, ${tail}
        FROM live WHERE ${head} IS NOT NULL)
    SELECT DISTINCT at_ms, id, CASE WHEN 3 * (at_ms - ?) <= at_ms - began_ms THEN 1 ELSE 0 END AS is_due
    FROM (SELECT at_ms, id, began_ms,
      rank() OVER (PARTITION BY ${bounded('lower(name)')}, account ORDER BY began_ms DESC) AS place
      FROM live WHERE name IS NOT NULL) ranked
    WHERE place = 1 AND at_ms >= ? AND at_ms < ?`;
  return { sql, values: [nowMs, nowMs] };
}
