// Mutants of membership: which peers are accepted or readmitted, when a new node starts serving,
// and which origin its writes get.
// The rules in sim/check/mutant.ts apply.

import { Rotation } from '../../core/features/cluster/key-rotator.ts';
import { Bootstrap } from '../../core/gossip/bootstrap/bootstrap.ts';
import { Download } from '../../core/gossip/bootstrap/download.ts';
import { Membership } from '../../core/gossip/members/membership.ts';
import {
  type Mutant,
  type Mutation,
  onEffect,
  type Patch,
  patch,
  UNCHANGED,
} from '../check/mutant.ts';
import type { Environment } from '../world/environment.ts';
import type { Machine } from '../world/machine.ts';

export const MEMBERS: readonly Mutant[] = [
  {
    name: 'accepts messages from non-members',
    what: 'the host is given every node as a member, and none as removed',
    catchers: ['members'],
    seeds: 2,
    options: { nodes: 4, joins: 2 },
    build: onEffect(({ env }) => (effect) => {
      if (effect.kind !== 'members') return [effect];
      const { nodes } = env.options;
      const everybody = Array.from({ length: nodes }, (_, index) => {
        const descriptor = { node: env.idOf(index), url: `http://${env.nodeName(index)}` };
        return { ...descriptor, kem: '', certificate: '', madeMs: 0 };
      });
      return [{ ...effect, members: everybody, removed: [] }];
    }),
  },
  {
    name: 'treats a removed node as a member',
    what: 'the status of every other node is read as "member"',
    catchers: ['members'],
    seeds: 6,
    failure: 12,
    options: { nodes: 4, removals: 2, ownershipTtlSecs: 10 },
    build: UNCHANGED,
    patches: [
      patch(Membership, 'observe', (real) => {
        return function (this: Membership, record) {
          const { status: _, ...fields } = record.fields;
          const isOther = record.id !== this.self.node;
          real.call(
            this,
            isOther ? { ...record, fields: { ...fields, status: 'member' } } : record,
          );
        };
      }),
    ],
  },
  {
    name: 'starts serving after its first delta',
    what: 'a new node ends its initial sync as soon as any delta arrives',
    catchers: ['founding', 'first-contact'],
    seeds: 3,
    options: { nodes: 3, joins: 1, pageRecords: 2, flowsPerHour: 2400 },
    build: UNCHANGED,
    patches: servesEarly(),
  },
  {
    name: "reuses the source's origin on a cloned disk",
    what: 'a clone numbers its writes like the first process of the node that it was copied from',
    catchers: ['dots', 'nonce-single-use', 'vector', 'convergence'],
    seeds: 12,
    options: {
      livenessSecs: 900,
      nodes: 3,
      clonesPerHour: 200,
      faultSecs: 1,
      ownershipTtlSecs: 10,
    },
    build: sharesNames,
  },
  {
    name: 'keeps its old KEM key after a restore',
    what: 'the node ignores reports that peers know a later key',
    catchers: ['liveness: convergence', 'liveness: clients', 'liveness: nodes'],
    seeds: 8,
    options: { nodes: 4, rotationsPerHour: 240, restoresPerHour: 240, livenessSecs: 900 },
    build: UNCHANGED,
    patches: [patch(Rotation, 'renew', () => () => {})],
  },
  {
    name: 'omits the node tag from CRL numbers',
    what: 'two nodes can give different CRLs the same number',
    catchers: ['crl'],
    seeds: 16,
    options: {
      nodes: 3,
      partitionsPerHour: 600,
      faultSecs: 5,
      operatorsPerHour: 3600,
      livenessSecs: 900,
    },
    build: onEffect(() => (effect) => {
      return effect.kind === 'build-crl' ? [{ ...effect, tag: 1 }] : [effect];
    }),
  },
];

function servesEarly(): readonly Patch[] {
  const notified = new WeakSet<Bootstrap>();
  const alone = {
    peers: [],
    urlOf: () => '',
    unknownUrls: [],
    isPassive: true,
    isLoaded: true,
  };
  return [
    patch(Download, 'received', () => () => {}),
    patch(Bootstrap, 'noteReceived', (real) => {
      return function (this: Bootstrap, kinds) {
        notified.add(this);
        real.call(this, kinds);
      };
    }),
    patch(Bootstrap, 'advance', (real) => {
      return function (this: Bootstrap, isEstablished, membership, ...rest) {
        return real.call(this, isEstablished, notified.has(this) ? alone : membership, ...rest);
      };
    }),
  ];
}

/** A clone starts with the same origin and random draws as the first process of its source. */
function sharesNames(base: Parameters<Mutation>[0]): ReturnType<Mutation> {
  return {
    ...base,
    createNode: (machine, env) => {
      const source = env.nodeIndex(machine.id);
      if (source === machine.index) return base.createNode(machine, env);
      const own = {
        boot: { value: 1 },
        index: { value: source },
        descriptor: { value: machine.descriptor },
      };
      const same = Object.create(machine, own) as Machine;
      return base.createNode(same, Object.create(env) as Environment);
    },
  };
}
