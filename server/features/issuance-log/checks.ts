// The checks of the issuance log: whether it is stalled, or paused on this node.

import { type Check, check } from '../../health/check.ts';
import { stallFix } from './health.ts';

/** The first part of each alert's ID, and its name in Alertmanager. */
export const LOG_ALERT = { id: 'log', name: 'AkamuIssuanceLogStopped' } as const;

const stalled = check({
  finds: {
    'log-stalled': {
      severity: 'error',
      scope: 'cluster',
      canBeTransient: true,
      doc: 'The [issuance log](issuance-log.md) needs a majority of its voting nodes, and too few can vote.',
    },
  },
  needs: 'ready',
  run: async ({ engine, node }) => {
    if (node.log === undefined) return [];
    const response = await node.command({ kind: 'log-status' });
    if (!response?.ok) return 'unknown';
    const { stopped, voters } = response.value;
    if (stopped === null) return [];
    const cluster = await node.command({ kind: 'status' });
    const names = cluster?.ok ? cluster.value.names : {};
    const reasons = voters
      .filter(({ votes }) => !votes)
      .map(({ node: id, url, reason }) => `${names[id] ?? url ?? id}: ${reason}`);
    return [
      {
        code: 'log-stalled',
        alertId: LOG_ALERT.id,
        message: 'The issuance log is stalled',
        details: [
          stopped,
          ...(cluster?.ok ? reasons : []),
          'Other certificates are still issued; orders with the mtc profile are on hold.',
        ],
        fix: engine.outdatedSecret?.fix ?? stallFix(voters, node.cluster?.descriptor.node, names),
        page: '/log',
      },
    ];
  },
});

const paused = check({
  finds: {
    'log-paused': {
      severity: 'error',
      scope: 'node',
      doc: "The node cannot use the issuance log's key or vote file.",
    },
  },
  needs: 'running',
  run: ({ node, self }) => {
    if (node.logError === undefined) return [];
    return [
      {
        code: 'log-paused',
        alertId: `${LOG_ALERT.id}/${self.host}`,
        message: `The issuance log is paused on ${self.name}`,
        details: [node.logError],
        fix: 'give the server read and write access to that path. The log resumes automatically',
      },
    ];
  },
});

export const LOG_CHECKS: readonly Check[] = [stalled, paused];
