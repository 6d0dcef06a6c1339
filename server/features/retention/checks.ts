// The checks of retention: whether pruning is held up, or should be turned on.

import type { ConfigError } from '../../config/error.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { type Check, check, nodeName } from '../../health/check.ts';
import { peek } from '../ca/stored.ts';
import { fetchNodeNames } from '../cluster/node-names.ts';
import { isWorthPruning } from './queries.ts';
import { waitingText } from './waiting.ts';

const PREVIEW = 'akamu cert prune --dry-run';

const stalled = check({
  finds: {
    'pruning-stalled': {
      severity: 'warning',
      scope: 'cluster',
      canBeTransient: true,
      doc:
        'Expired certificates are not being deleted, so the database grows. The finding says ' +
        '[what pruning is waiting for](retention.md#when-pruning-waits).',
    },
  },
  needs: 'ready',
  run: async ({ node }) => {
    const status = await node.command({ kind: 'retention-status' });
    if (!status?.ok) return 'unknown';
    const { waitsFor } = status.value;
    if (waitsFor === null) return [];
    const names = await fetchNodeNames(node);
    const nodes = waitsFor.nodes.map((id) => nodeName(names, id));
    return [
      {
        code: 'pruning-stalled',
        message: 'Expired certificates are not being pruned on schedule',
        details: [`Pruning is ${waitingText({ ...waitsFor, nodes })}`],
        fix: 'resolve that, and pruning resumes. To see what it will delete',
        command: PREVIEW,
      },
    ];
  },
});

const unset = check({
  finds: {
    'no-retention': {
      severity: 'advice',
      scope: 'cluster',
      doc: 'Expired certificates are piling up. [Set a retention](retention.md).',
    },
  },
  isCostly: true,
  needs: 'running',
  run: async ({ config, reader, nowMs }) => {
    if (config.server.certificateRetentionDays !== undefined || reader === undefined) return [];
    if (!(await isWorthPruning(reader, nowMs))) return [];
    const message = 'Expired certificates are piling up in the database';
    const fix = 'set certificate_retention_days to delete them. For a preview';
    return [{ code: 'no-retention', message, fix, command: PREVIEW }];
  },
});

export const RETENTION_CHECKS: readonly Check[] = [stalled, unset];

/** For `akamu config check`. It creates no database, and stays silent if it cannot read one. */
export async function suggestRetention(loaded: LoadedConfig): Promise<readonly ConfigError[]> {
  const { config, file = 'the built-in defaults' } = loaded;
  if (config.server.certificateRetentionDays !== undefined) return [];
  const reading = peek(config.database, (reader) => isWorthPruning(reader, Date.now()));
  const isSuggested = await reading.catch(() => false);
  const message = 'expired certificates are piling up in the database';
  const fix = 'set certificate_retention_days; see: akamu cert prune --dry-run';
  return isSuggested ? [{ file, line: 0, column: 0, message, fix, excerpt: [] }] : [];
}
