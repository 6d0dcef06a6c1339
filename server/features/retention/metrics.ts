// The metric of pruning.

import type { RetentionStatus } from '../../../core/features/retention/status.ts';
import type { Metrics, MetricTable } from '../../../io/metrics.ts';

export const RETENTION_METRICS = {
  akamu_pruning_pending: {
    type: 'gauge',
    help: '1 while pruning is waiting, or this node has not finished deleting.',
    labels: {},
  },
} as const satisfies MetricTable;

declare module '../../../io/metrics.ts' {
  interface DeclaredMetrics extends Readonly<typeof RETENTION_METRICS> {}
}

export function measurePruning(metrics: Metrics, { waitsFor, isPruning }: RetentionStatus): void {
  metrics.set('akamu_pruning_pending', waitsFor !== null || isPruning ? 1 : 0);
}
