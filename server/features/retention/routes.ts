// Admin routes to watch, preview and confirm pruning. Invariant: the core decides what may be deleted.

import { DAY_MS } from '../../../core/lib/time.ts';
import { route } from '../../api/route.ts';
import { found, parseTimeParameter } from '../../api/search.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import { nodeName } from '../../health/check.ts';
import { fetchNodeNames } from '../cluster/node-names.ts';
import { countPrunable, isWorthPruning, mayHavePruned } from './queries.ts';
import { CONFIRMED, PREVIEW, RETENTION } from './schemas.ts';
import { RETENTION_DAYS } from './settings.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    retention: typeof RETENTION_ROUTES;
  }
}

/** History piles up over months, while the overview refreshes every few seconds. */
const RECOUNT_MS = 600_000;

export const RETENTION_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/retention',
    syncsFirst: false,
    minRole: 'auditor',
    description: 'Get the retention, how far pruning has come, and why it is waiting.',
    returns: RETENTION,
    run: async ({ node, server }) => {
      const status = await node.command({ kind: 'retention-status' });
      if (!status?.ok) return status;
      const { retentionMs, beforeMs, wasWithdrawn, isPruning, waitsFor } = status.value;
      const names = waitsFor === null ? {} : await fetchNodeNames(node);
      const describe = async () => ({
        days: retentionMs && retentionMs / DAY_MS,
        beforeMs,
        mayHavePruned:
          beforeMs !== null && (await mayHavePruned(server.reader, beforeMs).catch(() => true)),
        wasWithdrawn,
        isPruning,
        waitsFor: waitsFor && {
          ...waitsFor,
          nodes: waitsFor.nodes.map((id) => nodeName(names, id)),
        },
        isSuggested:
          retentionMs === null && (await server.statistics.get(isWorthPruning, RECOUNT_MS)),
      });
      return found(describe());
    },
  }),
  route({
    method: 'GET',
    path: '/admin/retention/preview',
    minRole: 'auditor',
    description: 'Count the certificates that a retention would delete now.',
    returns: PREVIEW,
    query: {
      days: {
        type: 'integer',
        optional: true,
        ...RETENTION_DAYS,
        example: SUGGESTED_RETENTION_DAYS,
        doc: `The retention (default: the setting, or ${SUGGESTED_RETENTION_DAYS}).`,
      },
    },
    run: async ({ query, server }) => {
      const days =
        query.days ?? server.config().server.certificateRetentionDays ?? SUGGESTED_RETENTION_DAYS;
      const beforeMs = Math.max(0, Date.now() - days * DAY_MS);
      const counting = countPrunable(server.reader, beforeMs);
      return found(counting.then((total) => ({ days, beforeMs, ...total })));
    },
  }),
  route({
    method: 'POST',
    path: '/admin/retention/prune',
    minRole: 'administrator',
    description: 'Permanently delete certificates that are past their retention, on every node.',
    returns: CONFIRMED,
    body: {
      before: {
        type: 'text',
        example: '2026-01-31',
        doc: 'Delete the unrevoked certificates that expired before this UTC date or time.',
      },
    },
    run: async ({ node, body }) =>
      node.command({ kind: 'prune', beforeMs: parseTimeParameter('before', body.before)! }),
  }),
];
