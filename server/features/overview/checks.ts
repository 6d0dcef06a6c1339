// The checks of the node itself: its readiness, clock and disk. Invariant: they need no database.

import { stat } from 'node:fs/promises';
import type { DiskReading } from '../../../core/features/acme/orders/disk-reserve.ts';
import { CLOCK_FIX } from '../../../core/runtime/clock-guard.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { type Check, check } from '../../health/check.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    /** The latest measurement of a SQLite database's disk. */
    readonly disk: Promise<DiskReading> | undefined;
  }
}

const BYTES_PER_MIB = 1_048_576;
const STILL_SIGNING = 'The node still issues certificates and CRLs, with the dates of this clock.';
const DATABASE_FIX = 'check the disk or the database server; the node resumes by itself';

const readiness = check({
  finds: {
    'database-unavailable': {
      severity: 'error',
      scope: 'node',
      canBeTransient: true,
      doc: 'The database [is down](failures.md#when-the-database-fails), [hangs](failures.md#when-storage-hangs) or cannot be written.',
    },
    'not-ready': {
      severity: 'error',
      scope: 'node',
      canBeTransient: true,
      doc: 'The node refuses clients. Look up [the reason](#readyz-reports-not-ready).',
    },
    'node-unstable': {
      severity: 'warning',
      scope: 'node',
      doc: 'The node failed and recovered three times in ten minutes.',
    },
  },
  run: ({ engine, self }) => {
    const { unreadyReason, reason, isDatabaseDown, repeatedFailure } = engine;
    const unstable = (repeatedFailure === undefined ? [] : [repeatedFailure]).map((error) => ({
      code: 'node-unstable' as const,
      message: `Node ${self.name} has failed repeatedly in the last ten minutes`,
      details: [error],
      fix: "check the disk or the database server, and read the node's log",
    }));
    if (unreadyReason === undefined) return unstable;
    const details = [unreadyReason, ...(reason?.split('\n') ?? [])];
    if (isDatabaseDown) {
      const message = `Node ${self.name} cannot use its database, and refuses clients`;
      return [{ code: 'database-unavailable', message, details, fix: DATABASE_FIX }, ...unstable];
    }
    const message = `Node ${self.name} is not ready`;
    const lookUp = 'if this lasts, look up the reason in docs/topics/troubleshooting.md';
    const { fix = lookUp, command } = engine.unreadyExplanation ?? {};
    return [{ code: 'not-ready', message, details, fix, ...(command && { command }) }, ...unstable];
  },
});

const clock = check({
  finds: {
    'clock-untrusted': {
      severity: 'warning',
      scope: 'node',
      doc:
        "This node's clock jumped or disagrees with other nodes, so recalls, pruning and reminders are " +
        'paused. [Correct or confirm the clock](failures.md#a-wrong-clock).',
    },
  },
  run: ({ engine: { clockDoubt, unreadyReason }, self }) => {
    if (clockDoubt === undefined) return [];
    const message = `Recalls and pruning are paused on ${self.name}, because ${clockDoubt}`;
    const details = unreadyReason === undefined ? [STILL_SIGNING] : [];
    return [{ code: 'clock-untrusted', message, details, ...CLOCK_FIX }];
  },
});

/** Also sets the metrics of the disk. */
const diskSpace = check({
  finds: {
    'disk-low': {
      severity: 'warning',
      scope: 'node',
      doc:
        'The disk with the SQLite database has under 10% free, and ' +
        '[orders may be limited](../reference/policy.md#a-full-disk). Free up space, or ' +
        '[set a retention](retention.md). The finding ends when over 12% is free.',
    },
  },
  run: async ({ config, self, metrics, disk }) => {
    const database = parseDatabaseUrl(config.database.url);
    if (database?.kind !== 'sqlite' || disk === undefined) return [];
    const { path } = database;
    metrics.set('akamu_store_file_bytes', await sizeOf(path), { file: 'database' });
    metrics.set('akamu_store_file_bytes', await sizeOf(`${path}-wal`), { file: 'log' });
    const { freeBytes, totalBytes, isLow } = await disk;
    metrics.set('akamu_store_free_bytes', freeBytes);
    if (!isLow) return [];
    const freeMib = Math.floor(freeBytes / BYTES_PER_MIB);
    return [
      {
        code: 'disk-low',
        alertId: `disk/${self.host}`,
        message: `The database disk on ${self.name} is almost full`,
        details: [
          `Free space: ${freeMib} MiB (${Math.floor((100 * freeBytes) / totalBytes)}%)`,
          'To keep room for revocations, the node limits new orders before the disk is full.',
        ],
        fix: `free up space for ${path}, or enlarge the disk`,
      },
    ];
  },
});

export const NODE_CHECKS: readonly Check[] = [readiness, clock, diskSpace];

async function sizeOf(file: string): Promise<number> {
  return (await stat(file).catch(() => undefined))?.size ?? 0;
}
