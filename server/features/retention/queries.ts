// Counts the certificates that a retention deletes.
// Invariant: every count has a cap, so its cost does not grow with the history.

import { TERMS } from '../../../core/features/acme/records/search-terms.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import { beganAfter } from '../audit/queries.ts';
import type { Total } from '../certificates/queries/certificate-total.ts';

const MAX_COUNTED = 1_000_000;
/** About 25 MB of history is never worth mentioning, and about 250 MB always is. */
const NOTABLE = { min: 10_000, max: 100_000 };

export async function countPrunable(reader: Reader, beforeMs: number): Promise<Total> {
  const count = await countByExpiry(reader, '<', beforeMs, MAX_COUNTED + 1);
  return { count: Math.min(count, MAX_COUNTED), isCapped: count > MAX_COUNTED };
}

/**
 * Pruning leaves no trace, but a cutoff from before the cluster existed has deleted nothing.
 * Accounts are never deleted, and may be older than the audit log.
 */
export async function mayHavePruned(reader: Reader, beforeMs: number): Promise<boolean> {
  const sql = 'SELECT 1 FROM search_terms WHERE term = ? AND at_ms < ? LIMIT 1';
  const olderAccounts = await reader.rows(sql, [TERMS.opened, beforeMs]);
  return olderAccounts.length > 0 || !(await beganAfter(reader, beforeMs));
}

/** Whether the suggested retention would delete more certificates than there are valid ones. */
export async function isWorthPruning(
  reader: Reader,
  nowMs: number,
  notable: typeof NOTABLE = NOTABLE,
): Promise<boolean> {
  const hasMoreThan = async (count: number): Promise<boolean> =>
    (await countByExpiry(reader, '<', nowMs - SUGGESTED_RETENTION_DAYS * DAY_MS, count + 1)) >
    count;
  if (!(await hasMoreThan(notable.min))) return false;
  const live = await countByExpiry(reader, '>', nowMs, notable.max);
  return live <= notable.min || hasMoreThan(live);
}

/** Leaves out revoked certificates, which are never pruned. Subtracting them is cheaper than a join. */
async function countByExpiry(
  reader: Reader,
  operator: '<' | '>',
  ms: number,
  cap: number,
): Promise<number> {
  const sql = `SELECT count(*) FROM
    (SELECT at_ms FROM search_terms WHERE term = ? AND at_ms ${operator} ? LIMIT ?) found`;
  const count = async (term: string, limit: number): Promise<number> =>
    Number((await reader.rows(sql, [term, ms, limit]))[0]?.[0]);
  const revoked = await count(TERMS.revoked, MAX_COUNTED);
  return (await count(TERMS.ends, cap + revoked)) - revoked;
}
