// Mutants of feature gates, and of the rotation of KEM keys and the cluster secret.

import { Announcements } from '../../../core/gossip/versions/announcements.ts';
import { Admission } from '../../../core/runtime/admission.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { asObject, type Mutant, onRecord, patch, UNCHANGED } from '../../check/mutant.ts';
import { ClusterSecret } from '../../world/cluster-secret.ts';
import { KEM_METADATA_KEY } from '../../world/node-keys.ts';
import { Storage } from '../../world/storage.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'opens a feature gate despite an older member',
    what: 'a node assumes that every member speaks its own protocol version',
    catchers: ['feature-gates'],
    seeds: 1,
    options: { older: 1, olderRelease: 4, clients: 1 },
    build: UNCHANGED,
    patches: [
      patch(Announcements, 'of', (real) => {
        return function (this: Announcements, node) {
          return { ...real.call(this, node), protocol: this.own.protocol };
        };
      }),
    ],
  },
  {
    name: 'writes a gated record while its gate is closed',
    what: 'EAB keys get grants, even if a member runs a release without them',
    catchers: ['feature-gates'],
    seeds: 3,
    options: { older: 1, olderRelease: 2, clients: 1, operatorsPerHour: 1200 },
    build: onRecord((record) => {
      const made = asObject(record.fields['made']);
      if (record.kind !== 'eab' || made === undefined) return record;
      const value = { ...asObject(made['value']), grants: ['*.example'] };
      return { ...record, fields: { ...record.fields, made: { ...made, value } } };
    }),
  },
  {
    name: 'never opens a feature gate',
    what: 'a node does not record that all members support its features',
    catchers: ['liveness: feature-gates'],
    seeds: 1,
    options: { clients: 1, safetySecs: 5, livenessSecs: 20 },
    build: UNCHANGED,
    patches: [patch(Announcements, 'open', () => () => {})],
  },
  {
    name: 'announces a new KEM key before it is durable',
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
    name: 'ignores handshakes under an earlier cluster secret',
    what: 'a removed node never learns of its removal after a rekey, and keeps serving',
    catchers: ['liveness: exclusion'],
    seeds: 16,
    options: { nodes: 4, clients: 0, removals: 2, crashesPerHour: 600, secretsPerHour: 600 },
    build: UNCHANGED,
    patches: [patch(Admission, 'acceptsEarlierSecret', () => () => false)],
  },
  {
    name: 'confirms a new cluster secret without saving it',
    what: 'the secret stays in memory',
    catchers: ['exclusion'],
    seeds: 4,
    options: { secretsPerHour: 600 },
    build: UNCHANGED,
    patches: [patch(ClusterSecret, 'save', () => () => {})],
  },
  {
    name: 'omits its own share from a rekey',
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
