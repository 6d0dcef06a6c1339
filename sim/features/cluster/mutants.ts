// Mutants of feature gates, and of the rotation of KEM keys and the cluster secret.

import { Announcements } from '../../../core/gossip/versions/announcements.ts';
import { type Mutant, patch } from '../../check/mutant.ts';
import { ClusterSecret } from '../../world/cluster-secret.ts';
import { KEM_METADATA_KEY } from '../../world/node-keys.ts';
import { Storage } from '../../world/storage.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'opens a feature gate despite an older member',
    what: 'a node assumes that every member speaks its own protocol version',
    violates: 'a gated feature is used only when every member supports it',
    seeds: 1,
    options: { older: 1, olderRelease: 4, clients: 1 },
    patches: [
      patch(Announcements, 'of', (real) => {
        return function (this: Announcements, node) {
          return { ...real.call(this, node), protocol: this.own.protocol };
        };
      }),
    ],
  },
  {
    name: 'announces a new KEM key before it is durable',
    what: 'a rotation does not wait for the commit of its key',
    violates: 'a rotated key is durable and supersedes the previous key',
    seeds: 4,
    options: { rotationsPerHour: 600 },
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
    name: 'confirms a new cluster secret without saving it',
    what: 'the secret stays in memory',
    violates: 'a new cluster secret reaches the members, and no other node',
    seeds: 4,
    options: { secretsPerHour: 600 },
    patches: [patch(ClusterSecret, 'save', () => () => {})],
  },
];
