// Lets the pages of a list share their index lookups. Without it, each page would scan all the rows of
// a name that many certificates have.
// Invariant: a node's cache is discarded when a certificate or its terms change. It holds the rows of
// every CA, so the caller filters them.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { paddedChunks } from '../../../api/find.ts';
import { type ChangeSource, QueryCache } from '../../../node/query-cache.ts';
import { type Hit, type HitQuery, queryHits } from './hits.ts';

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
