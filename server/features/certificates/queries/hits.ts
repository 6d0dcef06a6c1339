// Reads the rows of the search index that have certain terms.

import type { Reader } from '../../../../io/store/reader.ts';
import { placeholders, type Sql } from '../../../api/find.ts';

/** A row of `search_terms` for a certificate; `atMs` is its expiry. */
export interface Hit {
  readonly term: string;
  readonly atMs: number;
  readonly id: string;
}

/** The statement's parameters are the terms and the earliest expiry. `condition` applies to the row `t`. */
export type HitQuery = (terms: readonly string[], condition: string, reader: Reader) => string;

export function allWithTerms(terms: readonly string[], condition = 'TRUE'): string {
  return `SELECT term, at_ms, id FROM search_terms t
    WHERE term IN (${placeholders(terms)}) AND at_ms > ? AND ${condition}`;
}

/** Like `allWithTerms`, but selects only each term's certificates that expire last. */
export function latestWithTerms(
  terms: readonly string[],
  condition: string,
  { dialect }: Reader,
): string {
  const rows = `search_terms t WHERE t.term = latest.term AND t.at_ms = latest.at_ms AND ${condition}`;
  // OFFSET forces a lookup for each term. For a plain join, PostgreSQL may read the whole table.
  const lookup = dialect === 'postgres' ? `LATERAL (SELECT * FROM ${rows} OFFSET 0) t` : rows;
  return `SELECT t.term, t.at_ms, t.id
    FROM (SELECT term, max(at_ms) AS at_ms FROM search_terms
      WHERE term IN (${placeholders(terms)}) AND at_ms > ? GROUP BY term) latest, ${lookup}`;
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
