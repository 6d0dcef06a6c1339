// Counts the certificates that a search matches, up to a cap.
// Invariant: with `cas`, neither the count nor whether it is capped depends on other CAs.

import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { all, hasTerm, loadRecords } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { TOTAL } from '../api/schemas/certificates.ts';
import {
  type CertificateSearch,
  filtersOf,
  findPositions,
  itemsAt,
  matchesFilters,
} from './certificates.ts';

export type Total = Infer<typeof TOTAL>;

export interface Caps {
  /** For searches that the index answers alone. */
  readonly indexed: number;
  /** For searches that have to read each certificate. */
  readonly read: number;
}

const CAPS: Caps = { indexed: 10_000, read: 1_000 };
/** The back-fill may add terms to a certificate that has just been pruned. */
const IS_STORED = { sql: hasTerm('?'), values: [TERMS.ends] };

/** The search's `after` and `limit` do not affect the result. */
export async function countCertificates(
  reader: Reader,
  search: CertificateSearch,
  nowMs: number,
  caps: Caps = CAPS,
): Promise<Total> {
  const { cas, notRenewed, renewal, ca, userAgent, recall, issuedAfterMs, issuedBeforeMs } = search;
  const needsRecords =
    search.onlyRenewed ||
    (search.exactName ?? ca ?? userAgent ?? recall ?? issuedAfterMs ?? issuedBeforeMs) !==
      undefined;
  if (!needsRecords && cas === undefined && notRenewed !== true && renewal === undefined) {
    const { sql, values } = all([...(await filtersOf(reader, search, nowMs)), IS_STORED]);
    const counting = `SELECT count(*) FROM
      (SELECT DISTINCT t.at_ms, t.id FROM search_terms t WHERE ${sql} LIMIT ?) found`;
    const count = Number((await reader.rows(counting, [...values, caps.indexed + 1]))[0]?.[0]);
    return { count: Math.min(count, caps.indexed), isCapped: count > caps.indexed };
  }
  const firstPage = { ...search, after: undefined, limit: caps.read };
  const positions = await findPositions(reader, firstPage, nowMs);
  const ids = positions.slice(0, caps.read).map(({ id }) => id);
  const isCapped = positions.length > caps.read;
  if (!needsRecords) return { count: ids.length, isCapped };
  if (search.onlyRenewed) {
    const items = await itemsAt(reader, positions.slice(0, caps.read), search, nowMs);
    return { count: items.size, isCapped };
  }
  const records = [...(await loadRecords(reader, 'certificate', ids)).values()];
  return { count: records.filter((record) => matchesFilters(record, search)).length, isCapped };
}
