// Adds the terms that describe a holder to the search index where they are missing, because an
// earlier release imported or issued those certificates.
// Invariant: a search by name or for clients waits for `holderIndex`, so it misses no certificate. It
// only adds terms that a record keeps for life, so it may run beside the node's writes.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { MANUAL } from '../../../../core/features/acme/records/records.ts';
import { holderTerms, TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { isStorable } from '../../../../io/store/row.ts';
import type { TermRow } from '../../../../io/store/store.ts';
import {
  afterCursor,
  hasTerm,
  LONG_LIST,
  loadRecords,
  type Position,
  rowPositions,
} from '../../../api/find.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { discardHitCache } from './hit-cache.ts';

type Indexer = Pick<OperatorSide, 'records' | 'addTerms'>;

/** One run for each connection, because an earlier release may write between connections. */
const RUNS = new WeakMap<Indexer['records'], Promise<void>>();

/** Resolves once the index is complete. Callers share one run, and the next retries a failed one. */
export function holderIndex(reader: Reader, { records, addTerms }: Indexer): Promise<void> {
  const run =
    RUNS.get(records) ??
    complete(reader, { records, addTerms }).catch((error: unknown) => {
      RUNS.delete(records);
      throw error;
    });
  RUNS.set(records, run);
  return run;
}

async function complete(reader: Reader, node: Indexer): Promise<void> {
  for (const account of [IMPORTED, MANUAL]) {
    let after: Position | undefined;
    do {
      const positions = await nextUnindexed(reader, account, after);
      const serials = positions.map(({ id }) => id);
      const records = await loadRecords(reader, CERTIFICATE.name, serials);
      const rows = [...records.values()].flatMap(({ id, fields }) => {
        const terms = holderTerms(fields).filter(({ term }) => isStorable(term));
        return terms.map(({ term, atMs }): TermRow => [term, atMs, id]);
      });
      if (rows.length > 0) {
        await node.addTerms(rows);
        discardHitCache(node.records);
      }
      after = positions[LONG_LIST - 1];
    } while (after !== undefined);
  }
}

async function nextUnindexed(
  reader: Reader,
  account: string,
  after: Position | undefined,
): Promise<readonly Position[]> {
  const cursor = afterCursor(after, 'ASC');
  const sql = `SELECT t.at_ms, t.id FROM search_terms t WHERE t.term = ? AND ${cursor.sql}
    AND NOT ${hasTerm('?')} ORDER BY t.at_ms, t.id LIMIT ${LONG_LIST}`;
  const values = [TERMS.account + account, ...cursor.values, TERMS.holder];
  return rowPositions(await reader.rows(sql, values));
}
