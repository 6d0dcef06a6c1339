// Finds the certificates that are about to expire unrenewed, for notifications and for a metric.

import { isNewlyExpiring, MAX_LEFT_MS } from '../../../core/features/notifications/due.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { JobContext, Task } from '../../node/jobs.ts';
import type { CertificateItem } from '../acme/queries/certificates.ts';
import { expiringWithin } from '../acme/queries/expiring.ts';

/** The rest are only counted. */
const MAX_LISTED = 50;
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
  const soonest: CertificateItem[] = [];
  let count = 0;
  for await (const items of expiringWithin(reader, withinMs, nowMs)) {
    const overdue = items.filter(
      (item) => !item.renewed && item.names.length > 0 && isNewlyExpiring(item, sinceMs, nowMs),
    );
    count += overdue.length;
    soonest.push(...overdue.slice(0, MAX_LISTED - soonest.length));
  }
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
