// Adds the archiving and pruning of expired certificates to the server.

import { lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS, YES } from '../../cli/options.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import type { Feature } from '../../feature.ts';
import { LIST_FILTERS } from '../certificates/commands.ts';
import { RETENTION_METRICS } from './metrics.ts';

export const retentionFeature: Feature = {
  name: 'retention',
  checks: async () => (await import('./checks.ts')).RETENTION_CHECKS,
  commands: [
    {
      words: ['cert', 'export'],
      summary: 'Write certificates to an archive file.',
      details: [
        'Writes every matching certificate as a line of JSON, earliest expiry first, with its PEM,',
        'its account and any revocation. Revocations without a certificate follow. There is no',
        'limit on their number. A period without certificates gives an empty file, but an unknown',
        'CA, name, account or key is an error.',
      ],
      argument: {
        name: 'FILE',
        writes: 'always',
        doc: 'File to create. It is compressed if its name ends in .gz.',
      },
      options: [...LIST_FILTERS, ...SERVER_OPTIONS, JSON_OPTION],
      run: lazy(async () => (await import('./export.ts')).exportToFile),
    },
    {
      words: ['cert', 'prune'],
      summary: 'Delete certificates that are past their retention.',
      details: [
        'Shows what certificate_retention_days deletes, and asks you to confirm. Pruning then',
        'continues automatically on every node. Confirm again after you shorten the retention or',
        'turn it back on, and after long downtime.',
        'Revoked certificates, accounts and the issuance log are kept.',
      ],
      options: [
        { name: 'dry-run', doc: 'Show what would be deleted, and why pruning is waiting.' },
        {
          name: 'retention',
          value: 'DAYS',
          doc: `With --dry-run, the retention to preview. Default: the setting, or ${SUGGESTED_RETENTION_DAYS}.`,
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
