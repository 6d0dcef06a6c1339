// Adds the pruning of expired certificates to the server.

import { lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS, YES } from '../../cli/options.ts';
import type { Feature } from '../../feature.ts';
import { SUGGESTED_DAYS } from './limits.ts';
import { RETENTION_METRICS } from './metrics.ts';

export const retentionFeature: Feature = {
  name: 'retention',
  commands: [
    {
      words: ['cert', 'prune'],
      summary: 'Delete certificates that are past their retention.',
      details: [
        'Shows what certificate_retention_days deletes, and asks you to confirm. This is needed once',
        'after you set or shorten the retention; pruning then continues automatically on every node.',
        'Revoked certificates, accounts and the issuance log are kept.',
      ],
      options: [
        { name: 'dry-run', doc: 'Show what would be deleted, and why pruning is waiting.' },
        {
          name: 'retention',
          value: 'DAYS',
          doc: `With --dry-run, the retention to preview. Default: the setting, or ${SUGGESTED_DAYS}.`,
        },
        YES,
        ...SERVER_OPTIONS,
        JSON_OPTION,
      ],
      run: lazy(async () => (await import('./cli.ts')).pruneCertificates),
    },
  ],
  metrics: RETENTION_METRICS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => (await import('./routes.ts')).RETENTION_ROUTES,
};
