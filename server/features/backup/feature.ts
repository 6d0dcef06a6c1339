// Adds backups and restores to the server.

import type { Feature } from '../../feature.ts';
import { BACKUP_COMMANDS } from './commands.ts';
import { BACKUP_METRICS } from './metric-table.ts';

export const backupFeature: Feature = {
  name: 'backup',
  checks: async () => [
    ...(await import('./checks.ts')).BACKUP_CHECKS,
    (await import('./nightly-check.ts')).nightlyCheck(),
  ],
  commands: BACKUP_COMMANDS,
  metrics: BACKUP_METRICS,
};
