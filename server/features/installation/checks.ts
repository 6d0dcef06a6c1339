// The checks of a node's installation.

import type { Check } from '../../health/check.ts';
import { BACKUP_CHECKS } from './backup-checks.ts';
import { DATA_LOSS_CHECK } from './marker/check.ts';
import { READABLE_SECRET_CHECK } from './readable-secrets.ts';
import { UNAPPLIED_CONFIG_CHECK } from './unapplied-config.ts';

export const INSTALLATION_CHECKS: readonly Check[] = [
  ...BACKUP_CHECKS,
  DATA_LOSS_CHECK,
  READABLE_SECRET_CHECK,
  UNAPPLIED_CONFIG_CHECK,
];
