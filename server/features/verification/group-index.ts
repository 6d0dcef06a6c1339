// Adds the groups of certificates to the search index where they are missing, because an earlier
// release stored or revoked those certificates.
// Invariant: it only adds terms that a record keeps for life, so it may run beside the node's writes.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { groupTerms, TERMS } from '../../../core/features/acme/records/search-terms.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { TermRow } from '../../../io/store/store.ts';
import {
  afterCursor,
  LONG_LIST,
  loadRecords,
  type Position,
  rowPositions,
} from '../../api/find.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { termPattern } from '../acme/queries/patterns.ts';

/** Each certificate with the first term must have one that starts with the second. */
const COUNTERPARTS = [
  [TERMS.ends, TERMS.group],
  [TERMS.ends, TERMS.subgroup],
  [TERMS.revoked, TERMS.revokedGroup],
] as const;

/** Covers the certificates that have not expired. */
export async function completeGroupIndex(
  reader: Reader,
  addTerms: OperatorSide['addTerms'],
  nowMs: number,
): Promise<void> {
  for (const [term, field] of COUNTERPARTS) {
    if ((await countMissing(reader, term, field, nowMs)) <= 0) continue;
    // Sorts after every serial number.
    let after: Position | undefined = { atMs: nowMs, id: 'g' };
    while (after !== undefined) {
      const positions = await nextPage(reader, term, after);
      const serials = positions.map(({ id }) => id);
      const records = await loadRecords(reader, CERTIFICATE.name, serials);
      const rows = [...records.values()].flatMap(({ id, fields }) => {
        return groupTerms(fields).map((each): TermRow => [each.term, each.atMs, id]);
      });
      await addTerms(rows);
      after = positions[LONG_LIST - 1];
    }
  }
}

/** One statement, so that both counts see the same commits. */
async function countMissing(
  reader: Reader,
  term: string,
  field: string,
  nowMs: number,
): Promise<number> {
  const { from, until } = termPattern(field, '*');
  const sql = `SELECT (SELECT count(*) FROM search_terms WHERE term = ? AND at_ms > ?)
    - (SELECT count(*) FROM search_terms WHERE term >= ? AND term < ? AND at_ms > ?)`;
  return Number((await reader.rows(sql, [term, nowMs, from, until, nowMs]))[0]?.[0]);
}

async function nextPage(
  reader: Reader,
  term: string,
  after: Position,
): Promise<readonly Position[]> {
  const cursor = afterCursor(after, 'ASC');
  const sql = `SELECT t.at_ms, t.id FROM search_terms t WHERE t.term = ? AND ${cursor.sql}
    ORDER BY t.at_ms, t.id LIMIT ${LONG_LIST}`;
  return rowPositions(await reader.rows(sql, [term, ...cursor.values]));
}
