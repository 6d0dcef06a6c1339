// Which certificates were renewed, in SQL: for the few rows of a search, and for all at once. Each can take
// several times as long at what the other is for.
// Invariant: a name of a certificate counts as renewed when one has it that was issued later, was not
// revoked, and lasts longer or is still valid. Clients change between certificates of months and of days.

import { TERMS } from '../../core/record/search-terms.ts';

/**
 * What has renewed the name of row `t`. When a certificate began, no term tells; the view does, at the cost of
 * reading both records.
 */
export function renewal(nowMs: number): string {
  return `SELECT 1 FROM search_terms later
    JOIN certificates young ON young.serial = later.id
    JOIN certificates old ON old.serial = t.id
    WHERE later.term = t.term AND later.id <> t.id
      AND later.at_ms > CASE WHEN t.at_ms < ${nowMs} THEN t.at_ms ELSE ${nowMs} END
      AND young.not_before_ms > old.not_before_ms AND NOT EXISTS (
        SELECT 1 FROM search_terms lost WHERE lost.term = '${TERMS.revoked}'
          AND lost.at_ms = later.at_ms AND lost.id = later.id)`;
}

/**
 * Certificates that are valid and the newest ones of a name, each once, and whether they are due. It is
 * what findCertificates has as not renewed, for all at once: so no record has to be read.
 */
export function notRenewedAt(nowMs: number): string {
  const began = `max(CASE WHEN term = '${TERMS.issued}' THEN at_ms END) OVER (PARTITION BY id)`;
  return `SELECT DISTINCT at_ms, id,
    CASE WHEN 3 * (at_ms - ${nowMs}) <= at_ms - began_ms THEN 1 ELSE 0 END AS is_due FROM (
    SELECT at_ms, id, began_ms, rank() OVER (PARTITION BY term ORDER BY began_ms DESC) AS place
    FROM (SELECT term, at_ms, id, ${began} AS began_ms FROM (
      SELECT term, at_ms, id FROM search_terms WHERE term = '${TERMS.issued}'
      UNION ALL SELECT term, at_ms, id FROM search_terms t
        WHERE term >= '${TERMS.name}' AND term < 'name;' AND at_ms > ${nowMs}
          AND NOT EXISTS (SELECT 1 FROM search_terms gone
            WHERE gone.term = '${TERMS.revoked}' AND gone.at_ms = t.at_ms AND gone.id = t.id)
    ) terms) dated WHERE term <> '${TERMS.issued}'
  ) ranked WHERE place = 1 AND at_ms >= ? AND at_ms < ?`;
}
