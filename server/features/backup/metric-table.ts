// The metric of backups.

import type { MetricTable } from '../../../io/metrics.ts';

export const BACKUP_METRICS = {
  akamu_last_backup_timestamp_seconds: {
    type: 'gauge',
    help: 'When any node was last backed up, in Unix time. 0 if none was.',
    labels: {},
    startsUnknown: true,
  },
} as const satisfies MetricTable;

declare module '../../../io/metrics.ts' {
  interface DeclaredMetrics extends Readonly<typeof BACKUP_METRICS> {}
}
