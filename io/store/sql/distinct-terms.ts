// Lists the distinct terms in a range of the search index with a skip scan: one seek per term, however
// many entries it has.

import { MAX_TERM_LENGTH } from '../../../core/crdt/columns.ts';
import type { Reader } from '../reader.ts';
import { BYTEWISE } from './tables.ts';

export interface TermPattern {
  /** The range of terms: `from` is inclusive, and `until` exclusive. */
  readonly from: string;
  readonly until: string;
  /** A LIKE pattern, with `!` as the escape character. */
  readonly like: string;
}

/** A seek costs as much as reading dozens of entries, so terms beyond this many are scanned. */
const MAX_SEEKS = 30_000;

/** Selects the matches, and the term at which it ran out of seeks. */
const SKIP_SCAN = `WITH RECURSIVE walk (term, seeks) AS (
    SELECT (SELECT term FROM search_terms WHERE term >= ? ORDER BY term LIMIT 1), 1
    UNION ALL
    SELECT (SELECT t.term FROM search_terms t WHERE t.term > walk.term ORDER BY t.term LIMIT 1),
      seeks + 1 FROM walk WHERE term < ? AND seeks < ?)
  SELECT term, seeks FROM walk WHERE term < ? AND (term LIKE ? ESCAPE '!' OR seeks = ?) LIMIT ?`;

/** The same as a loop, because MariaDB does not seek to a bound that comes from an outer query. */
const MARIADB_SKIP_SCAN = `BEGIN NOT ATOMIC
  DECLARE walk VARCHAR(${MAX_TERM_LENGTH}) ${BYTEWISE};
  DECLARE seeks, matches INT DEFAULT 0;
  SELECT min(term) INTO walk FROM search_terms WHERE term >= ?;
  scan: WHILE walk < ? AND seeks < ? DO
    SET seeks = seeks + 1;
    IF walk < ? AND (walk LIKE ? ESCAPE '!' OR seeks = ?) THEN
      SELECT walk, seeks;
      SET matches = matches + 1;
      IF matches = ? THEN LEAVE scan; END IF;
    END IF;
    SELECT min(term) INTO walk FROM search_terms WHERE term > walk;
  END WHILE;
END`;

const FULL_SCAN = `SELECT DISTINCT term FROM search_terms
  WHERE term >= ? AND term < ? AND term LIKE ? ESCAPE '!' LIMIT ?`;

/** At most `limit` of the terms that match, in no particular order. */
export async function findDistinctTerms(
  reader: Reader,
  { from, until, like }: TermPattern,
  limit: number,
  maxSeeks: number = MAX_SEEKS,
): Promise<readonly string[]> {
  const sql = reader.dialect === 'mariadb' ? MARIADB_SKIP_SCAN : SKIP_SCAN;
  const rows = await reader.rows(sql, [from, until, maxSeeks, until, like, maxSeeks, limit]);
  const stop = rows.find(([, seeks]) => Number(seeks) === maxSeeks);
  const found = rows.filter((row) => row !== stop);
  if (stop)
    found.push(...(await reader.rows(FULL_SCAN, [stop[0]!, until, like, limit - found.length])));
  return found.map(([term]) => String(term));
}
