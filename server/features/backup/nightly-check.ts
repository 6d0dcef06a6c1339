// The check that an installed service is backed up while its nightly timer is enabled.
// Invariant: only this host's backups count, because no other node's can show that this job works.

import { DAY_MS, formatDuration } from '../../../core/lib/time.ts';
import { type Check, check } from '../../health/check.ts';
import { nightlySinceMs } from '../installation/systemd/installed-service.ts';
import { type System, thisSystem } from '../installation/systemd/system.ts';
import { ownBackups } from './last-backup.ts';

const MAX_AGE_MS = 2 * DAY_MS;

export function nightlyCheck(system: System = thisSystem()): Check {
  return check({
    finds: {
      'backup-failing': {
        severity: 'warning',
        scope: 'node',
        canBeTransient: true,
        doc: "The [nightly backup](../guide/backup.md#notice-when-backups-stop) is enabled, but this node's last backup is over 2 days old.",
      },
    },
    needs: 'ready',
    run: async ({ config, nowMs, self }) => {
      const enabledMs = nightlySinceMs(system, config.sourceFile);
      if (enabledMs === undefined) return [];
      const own = await ownBackups(config, nowMs);
      const ageMs = nowMs - (own.length > 0 ? Math.max(...own) : enabledMs);
      if (ageMs <= MAX_AGE_MS) return [];
      return [
        {
          code: 'backup-failing',
          message: `Node ${self.name} has made no backup of its own for ${formatDuration(ageMs)}, although its nightly job is enabled`,
          fix: 'correct any error that journalctl -u akamu-backup shows, then run',
          command: 'systemctl start akamu-backup',
        },
      ];
    },
  });
}
