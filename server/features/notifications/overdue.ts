// Finds the certificates that are about to expire unrenewed, for notifications and for a metric.
// Invariant: expired certificates are never read, so the cost does not grow with history.

import { isNewlyExpiring, MAX_LEFT_MS } from '../../../core/features/notifications/due.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { type Position, parseCursor } from '../../api/find.ts';
import type { JobContext, Task } from '../../node/jobs.ts';
import { type CertificateItem, findCertificates } from '../acme/queries/certificates.ts';

/** The rest are only counted. */
const MAX_LISTED = 50;
const PAGE = 500;
/** The metric's search pauses this many times as long as it took. */
const PAUSE_FACTOR = 100;
const MAX_PAUSE_MS = 900_000;

/**
 * Finds unrenewed certificates that became overdue for renewal between `sinceMs` and `nowMs`, and
 * that expire within `withinMs`.
 */
export async function findOverdue(
  reader: Reader,
  sinceMs: number,
  nowMs: number,
  withinMs: number = MAX_LEFT_MS,
): Promise<{ readonly count: number; readonly soonest: readonly CertificateItem[] }> {
  // The `notRenewed` filter would scan the names of all certificates. This scans a range of expiry times.
  const search = {
    state: 'valid',
    soonest: true,
    limit: PAGE,
    endsBeforeMs: nowMs + withinMs,
  } as const;
  const soonest: CertificateItem[] = [];
  let count = 0;
  let after: Position | undefined;
  do {
    const { items, next } = await findCertificates(reader, { ...search, after }, nowMs);
    const overdue = items.filter(
      (item) => !item.renewed && item.names.length > 0 && isNewlyExpiring(item, sinceMs, nowMs),
    );
    count += overdue.length;
    soonest.push(...overdue.slice(0, MAX_LISTED - soonest.length));
    after = next === null ? undefined : parseCursor(next);
  } while (after !== undefined);
  return { count, soonest };
}

export function overdueMetricTask(
  { reader, metrics }: Pick<JobContext, 'reader' | 'metrics'>,
  nowMs: () => number = Date.now,
): Task {
  let dueMs = 0;
  return {
    what: 'count unrenewed certificates',
    isOfEach: true,
    isWanted: async () => performance.now() >= dueMs,
    run: async () => {
      const startedMs = performance.now();
      metrics.set(
        'akamu_certificates_renewal_overdue',
        (await findOverdue(reader, 0, nowMs())).count,
      );
      dueMs = startedMs + Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (performance.now() - startedMs));
    },
  };
}
