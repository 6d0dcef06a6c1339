// Mutants of the rotation of KEM keys and of the cluster secret.

import { Admission } from '../../../core/runtime/admission.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { type Mutant, patch, UNCHANGED } from '../../check/mutant.ts';
import { ClusterSecret } from '../../world/cluster-secret.ts';
import { KEM_METADATA_KEY } from '../../world/node-keys.ts';
import { Storage } from '../../world/storage.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'a new key is announced before it is durable',
    what: 'a rotation does not wait for the commit of its key',
    catchers: ['key-rotation'],
    seeds: 4,
    options: { rotationsPerHour: 600 },
    build: UNCHANGED,
    patches: [
      patch(Storage, 'commit', (real) => {
        return function (this: Storage, changes, committed, failed) {
          const hasKey = changes.some(({ metadata }) => metadata.has(KEM_METADATA_KEY));
          real.call(this, changes, hasKey ? () => {} : committed, failed);
          if (hasKey) committed();
        };
      }),
    ],
  },
  {
    name: 'a removed node keeps serving after a rekey',
    what: 'no handshake under an earlier secret is answered',
    catchers: ['liveness: exclusion'],
    seeds: 16,
    options: { nodes: 4, clients: 0, removals: 2, crashesPerHour: 600, secretsPerHour: 600 },
    build: UNCHANGED,
    patches: [patch(Admission, 'acceptsEarlierSecret', () => () => false)],
  },
  {
    name: 'a new cluster secret is confirmed but not saved',
    what: 'the secret stays in memory',
    catchers: ['exclusion'],
    seeds: 4,
    options: { secretsPerHour: 600 },
    build: UNCHANGED,
    patches: [patch(ClusterSecret, 'save', () => () => {})],
  },
  {
    name: 'a rekey leaves out the node that runs it',
    what: 'shares are written for the peers only',
    catchers: ['exclusion'],
    seeds: 4,
    options: { secretsPerHour: 600 },
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'put', (real) => {
        return function (this: Transaction, ...args) {
          const [{ name }, id] = args;
          if (name !== 'secret-share' || !id.startsWith(this.node.options.node))
            real.apply(this, args);
        };
      }),
    ],
  },
];
