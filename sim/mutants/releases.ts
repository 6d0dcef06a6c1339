// Mutants that only a cluster with an earlier release can reveal.

import { Transaction } from '../../core/runtime/transaction.ts';
import { type Mutant, onDeltaReceived, onDeltaSent, patch, UNCHANGED } from '../check/mutant.ts';
import { failuresAsStatus } from '../release/format-6.ts';

export const RELEASES: readonly Mutant[] = [
  {
    name: 'writes a status that older nodes merge wrongly',
    what: 'a failed dns-account-01 challenge is stored as invalid, which ranks lowest as text',
    catchers: ['merges', 'vector', 'convergence'],
    seeds: 3,
    options: {
      nodes: 3,
      older: 1,
      olderRelease: 1,
      serverFailPpm: 1_000_000,
      safetySecs: 80,
      flowsPerHour: 240,
      gossipIntervalMs: 5000,
    },
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'write', (write) => {
        return function (this: Transaction, key, fields) {
          write.call(this, key, failuresAsStatus(fields));
        };
      }),
    ],
  },
  {
    name: 'adds a delta member that older nodes reject',
    what: 'nodes add a version to each delta, and only the current release ignores it',
    catchers: ['liveness: convergence', 'liveness: nodes', 'liveness: clients'],
    seeds: 1,
    options: { older: 1, olderRelease: 2, flowsPerHour: 120 },
    build: (base) => {
      const sending = onDeltaSent((page) => ({ ...page, version: 1 }))(base);
      return onDeltaReceived(({ version: _, ...page }) => page)(sending);
    },
  },
];
