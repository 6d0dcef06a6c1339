// The checks of a node's installation.

import type { Check } from '../../health/check.ts';
import { BACKUP_CHECKS } from './backup-checks.ts';
import { JOURNAL_CHECKS } from './journal/checks.ts';
import { READABLE_SECRET_CHECK } from './readable-secrets.ts';
import { UNAPPLIED_CONFIG_CHECK } from './unapplied-config.ts';

export const INSTALLATION_CHECKS: readonly Check[] = [
  ...BACKUP_CHECKS,
  ...JOURNAL_CHECKS,
  READABLE_SECRET_CHECK,
  UNAPPLIED_CONFIG_CHECK,
];
