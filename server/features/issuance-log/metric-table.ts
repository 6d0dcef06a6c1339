// The metrics of the issuance log.

import type { MetricTable } from '../../../io/metrics.ts';

export const LOG_METRICS = {
  akamu_log_stands_still: {
    type: 'gauge',
    help: '1 if the issuance log is stalled on this node; the web console shows why.',
    labels: {},
  },
} as const satisfies MetricTable;

declare module '../../../io/metrics.ts' {
  interface DeclaredMetrics extends Readonly<typeof LOG_METRICS> {}
}
