// Reads the rows of the search index that have certain terms. The pages of a list share their
// lookups through a cache, or each would scan all the rows of a name that many certificates have.
// Invariant: a node's cache is discarded when a certificate or its terms change. It holds the rows
// of every CA, so the caller filters them.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { paddedChunks, placeholders, type Sql } from '../../../api/find.ts';
import { type ChangeSource, QueryCache } from '../../../node/query-cache.ts';

/** A row of `search_terms` for a certificate; `atMs` is its expiry. */
export interface Hit {
  readonly term: string;
  readonly atMs: number;
  readonly id: string;
}

/** The statement's parameters are the terms and the earliest expiry. `condition` applies to the row `t`. */
export type HitQuery = (terms: readonly string[], condition: string, reader: Reader) => string;

interface Lookup {
  readonly select: HitQuery;
  readonly condition: string;
}

interface Entry {
  readonly sinceMs: number;
  readonly hits: readonly Hit[];
}

/** A lookup's entries are discarded once it has this many. */
const MAX_TERMS = 20_000;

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

/** Holds a node's cache between requests. */
export class SharedHitCache {
  readonly #cache = new QueryCache<HitCache>([CERTIFICATE]);

  current(node: ChangeSource): Promise<HitCache> {
    return this.#cache.read(node, {}, (previous) => previous ?? new HitCache());
  }
}

export class HitCache {
  readonly #byLookup = new Map<Lookup, Map<string, Entry>>();

  /** The hits that expire after `sinceMs`. */
  async read(
    reader: Reader,
    lookup: Lookup,
    terms: readonly string[],
    sinceMs: number,
  ): Promise<readonly Hit[]> {
    const known = this.#byLookup.get(lookup);
    const entries = known && known.size < MAX_TERMS ? known : new Map<string, Entry>();
    this.#byLookup.set(lookup, entries);
    const isMissing = (term: string): boolean => (entries.get(term)?.sinceMs ?? Infinity) > sinceMs;
    for (const chunk of paddedChunks(terms.filter(isMissing))) {
      const sql = lookup.select(chunk, lookup.condition, reader);
      const hits = await queryHits(reader, sql, [...chunk, sinceMs]);
      const byTerm = Map.groupBy(hits, ({ term }) => term);
      // Another request may have read further back in the meantime.
      for (const term of chunk.filter(isMissing)) {
        entries.set(term, { sinceMs, hits: byTerm.get(term) ?? [] });
      }
    }
    return terms.flatMap((term) => entries.get(term)!.hits).filter(({ atMs }) => atMs > sinceMs);
  }
}
