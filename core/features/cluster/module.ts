// The cluster module: operators' commands about membership, the cluster secret and the clock, and
// the jobs lease.

import type { Gossip } from '../../gossip/gossip.ts';
import { unreachablePeers } from '../../runtime/absence.ts';
import { defineModule } from '../../runtime/module.ts';
import { done, type Refusal } from '../../runtime/result.ts';
import type { ClusterApp, Transaction } from './app.ts';
import { confirmClock } from './clock.ts';
import { clusterStatus, registerNode, removeNode, SINGLE_NODE, stopWaiting } from './commands.ts';
import { audit } from './events.ts';
import { acquireJobsLease, JOBS_LEASE } from './jobs-lease.ts';
import {
  confirmSecret,
  LOAD_SHARES,
  noteShares,
  rekey,
  rekeyMembers,
  rekeyProgress,
  SECRET_SHARE,
} from './rekey.ts';
import { announceRotation, mayRotate } from './rotation.ts';

export const cluster = defineModule<ClusterApp>()({
  kinds: [SECRET_SHARE],
  commands: {
    status: inCluster((tx, gossip, _: unknown) => clusterStatus(tx, gossip)),
    register: { ...inCluster(registerNode), isAcknowledged: true },
    remove: { ...inCluster(removeNode), isAcknowledged: true },
    'stop-waiting': inCluster(stopWaiting),
    'confirm-clock': { run: confirmClock, runsUnready: true },
    'may-rotate': inCluster(mayRotate),
    rotated: inCluster(announceRotation),
    'rekey-members': { run: rekeyMembers },
    rekey: { run: rekey, isAcknowledged: true },
    'confirm-secret': { run: confirmSecret, runsUnready: true },
    'rekey-progress': { run: rekeyProgress, runsUnready: true },
    sync: { run: syncWithPeers, runsUnready: true },
    'take-duty': { run: acquireJobsLease, runsUnready: true },
  },
  // An expired lease needs no action: the next node to poll takes it over.
  leases: { [JOBS_LEASE]: null },
  jobs: {
    'load-shares': LOAD_SHARES,
    'announce-settings': {
      on: ['background', 'configure'],
      run: (tx) => {
        const { fingerprints = {}, label } = tx.policy;
        tx.gossip({ kind: 'settings', settings: fingerprints, label });
      },
    },
  },
  committed: (node, { records }) => noteShares(node, records),
  membershipChanged: audit,
});

/** Fetches what the peers have, for a search that reads the database directly. */
function syncWithPeers(tx: Transaction) {
  tx.trySync('a search');
  return done({ unreachable: unreachablePeers(tx) });
}

/** These commands also run on a node that is not ready, because they are how it gets ready. */
function inCluster<I, R>(
  handle: (tx: Transaction, gossip: Gossip, input: I, by: string | undefined) => R,
) {
  const run = (tx: Transaction, input: I, by: string | undefined): R | Refusal => {
    return tx.node.gossip === undefined ? SINGLE_NODE : handle(tx, tx.node.gossip, input, by);
  };
  return { run, runsUnready: true } as const;
}
