// The checks of a node's installation.

import type { Check } from '../../health/check.ts';
import { BACKUP_CHECKS } from './backup-checks.ts';
import { CONFIG_WARNINGS_CHECK } from './config-warnings.ts';
import { readableSecretCheck } from './readable-secrets.ts';
import { UNAPPLIED_CONFIG_CHECK } from './unapplied-config.ts';

export function installationChecks(): readonly Check[] {
  return [...BACKUP_CHECKS, readableSecretCheck(), UNAPPLIED_CONFIG_CHECK, CONFIG_WARNINGS_CHECK];
}
