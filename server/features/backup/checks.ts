// The checks that a backup has the current CA keys, and that backups go on.
// Invariant: only a schedule that stops is a warning, and only for a while, because the operator may
// have moved to backups that Akamu cannot see. Everything else is advice.

import { SERVER } from '../../../core/features/acme/records/server-account.ts';
import { DAY_MS, formatDuration } from '../../../core/lib/time.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { type Check, check } from '../../health/check.ts';
import { findCertificates } from '../certificates/queries/certificates.ts';
import { areKeysBackedUp, LastBackup, recentBackups } from './last-backup.ts';

/** Backups that are at most this far apart are taken for a schedule: a weekly one still is. */
const MAX_INTERVAL_MS = 8 * DAY_MS;
/** Lets a schedule of working days skip a weekend. */
const GRACE_MS = 2 * DAY_MS;
const OLD_MS = 30 * DAY_MS;
/** A CA with more unexpired certificates is assumed to have issued some within `OLD_MS`. */
const QUIET_CERTIFICATES = 200;
const COMMAND = 'akamu backup FILE --ca-files PASSPHRASE_FILE';

const keys = check({
  finds: {
    'no-backup': {
      severity: 'advice',
      scope: 'cluster',
      doc: 'No backup has the current CA keys. Make a [backup](../guide/backup.md) with `--ca-files` on any node.',
    },
  },
  needs: 'ready',
  run: async (context) => {
    const { node, reader } = context;
    if (reader === undefined) return [];
    if (await areKeysBackedUp(node, context)) return [];
    const message = 'There is no backup of the current CA keys';
    const fix = 'put a long passphrase in a file, make a backup, and copy it off this host';
    return [{ code: 'no-backup', message, fix, command: COMMAND }];
  },
});

/** Also publishes the time of the last backup. */
const schedule = check({
  finds: {
    'backups-stopped': {
      severity: 'warning',
      scope: 'cluster',
      doc: 'Regular [backups](../guide/backup.md#notice-when-backups-stop) have stopped.',
    },
  },
  needs: 'ready',
  run: async (context) => {
    const { node, reader, metrics, slots, nowMs } = context;
    const recent = reader === undefined ? [] : await recentBackups(node, context);
    const [lastMs = 0] = recent;
    slots.get(LastBackup).atMs = recent[0] ?? null;
    metrics.set('akamu_last_backup_timestamp_seconds', Math.floor(lastMs / 1000));
    const ageMs = nowMs - lastMs;
    if (ageMs <= allowedAgeMs(recent) || ageMs >= OLD_MS) return [];
    const message = `Regular backups have stopped: the last one is ${formatDuration(ageMs)} old`;
    const fix = 'repair the job that makes them, and make one now';
    return [{ code: 'backups-stopped', message, fix, command: COMMAND }];
  },
});

const age = check({
  finds: {
    'backup-old': {
      severity: 'advice',
      scope: 'cluster',
      doc: 'The last [backup](../guide/backup.md#notice-when-backups-stop) is over 30 days old, and certificates have been issued or revoked since.',
    },
  },
  needs: 'ready',
  run: async (context) => {
    const { node, reader, nowMs } = context;
    if (reader === undefined) return [];
    const [lastMs] = await recentBackups(node, context);
    if (lastMs === undefined || nowMs - lastMs < OLD_MS) return [];
    if (!(await hasChangedSince(reader, lastMs, nowMs))) return [];
    const message = `The last backup is ${formatDuration(nowMs - lastMs)} old`;
    const fix = 'if you back up with another tool, see docs/guide/backup.md; otherwise run';
    return [{ code: 'backup-old', message, fix, command: COMMAND }];
  },
});

export const BACKUP_CHECKS: readonly Check[] = [keys, schedule, age];

/** Unlimited unless the backups were regular. One run may fail. */
function allowedAgeMs([last, second, third]: readonly number[]): number {
  if (last === undefined || second === undefined || third === undefined) return Infinity;
  const intervalMs = Math.max(last - second, second - third);
  return intervalMs > MAX_INTERVAL_MS ? Infinity : 2 * intervalMs + GRACE_MS;
}

/** Whether an unexpired certificate was issued or revoked since then. A node replaces its own. */
async function hasChangedSince(reader: Reader, sinceMs: number, nowMs: number): Promise<boolean> {
  const search = { endsAfterMs: nowMs, limit: QUIET_CERTIFICATES };
  const { items, next } = await findCertificates(reader, search, nowMs);
  if (next !== null) return true;
  return items.some(({ account, issuedMs, revokedMs }) => {
    return (account !== SERVER && issuedMs > sinceMs) || (revokedMs ?? 0) > sinceMs;
  });
}
