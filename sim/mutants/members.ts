// Mutants of membership and clocks: which peers are accepted, and when a node serves.

import { HLC_ZERO, nextTimestamp } from '../../core/crdt/hlc.ts';
import { Bootstrap } from '../../core/gossip/bootstrap/bootstrap.ts';
import { Download } from '../../core/gossip/bootstrap/download.ts';
import { PeerHealth } from '../../core/gossip/clocks/peer-health.ts';
import { Link } from '../../core/gossip/links/link.ts';
import { RebuildDetector } from '../../core/gossip/members/rebuild-detector.ts';
import { protocolName } from '../../core/gossip/versions/protocol.ts';
import { State } from '../../core/runtime/state.ts';
import {
  asObject,
  type Mutant,
  onEffect,
  onInput,
  onStep,
  type Patch,
  patch,
} from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import type { Decision } from '../plan/plan.ts';
import { empty } from '../timing/script.ts';

/** Too far for a tolerance of 30 seconds, but not so far that the gap alone stops a node. */
const SMALL_JUMP: Decision = {
  kind: 'clock',
  atUs: 5 * SECOND,
  node: 0,
  forUs: 60 * SECOND,
  wallByUs: 300 * SECOND,
  monoByUs: 0,
  wallPpm: 0,
  monoPpm: 0,
};

const OTHER_PROTOCOL: Decision = {
  kind: 'protocol',
  atUs: 5 * SECOND,
  node: 1,
  newer: true,
  forUs: 5 * SECOND,
};

export const MEMBERS: readonly Mutant[] = [
  {
    name: 'does not check the protocol of a sync request',
    what: 'a node sends its records to a peer that speaks another protocol',
    violates: 'nothing passes between nodes that speak different protocols',
    seeds: 2,
    script: [OTHER_PROTOCOL],
    build: onInput((input, { machine }) => {
      if (input.kind !== 'sync-request') return input;
      return { ...input, ask: { ...asObject(input.ask), knows: [protocolName(machine.protocol)] } };
    }),
  },
  {
    name: "forgets a peer's protocol after refusing it",
    what: 'the status calls the peer unreachable, and suggests removing it',
    violates: 'a node reports a peer that speaks another protocol',
    seeds: 2,
    script: [OTHER_PROTOCOL],
    patches: [patch(Link, 'noteOtherProtocol', () => () => false)],
  },
  {
    name: 'accepts messages from non-members',
    what: 'the host is given every node as a member, and none as removed',
    violates: 'nodes accept messages only from members',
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
    name: 'starts serving after its first delta',
    what: 'a new node ends its initial sync as soon as any delta arrives',
    violates: 'a new node waits for every listed peer',
    seeds: 3,
    options: { nodes: 3, joins: 1, pageRecords: 2, flowsPerHour: 2400 },
    patches: servesEarly(),
  },
  {
    name: 'ignores the clocks of its peers',
    what: 'a node whose clock is wrong keeps serving',
    violates: 'a node with a wrong clock serves no clients',
    seeds: 24,
    options: { nodes: 3, skewMs: 1_000_000, clockCheck: 1, safetySecs: 15 },
    patches: [patch(PeerHealth, 'observe', () => () => {})],
  },
  {
    name: "counts each peer's clock twice",
    what: 'one peer with a wrong clock can take a node out of service',
    violates: 'one peer cannot take a node out of service',
    seeds: 8,
    options: { skewMs: 3_000_000, clockCheck: 1, safetySecs: 15 },
    patches: [
      patch(PeerHealth, 'observe', (real) => {
        return function (this: PeerHealth, peer, theirMs, now) {
          for (const name of [peer, `${peer} again`]) real.call(this, name, theirMs, now);
        };
      }),
    ],
  },
  {
    name: 'keeps serving when peers reject its timestamps',
    what: 'syncs that fail because of a timestamp are not recorded',
    violates: 'a node isolated by its clock serves no clients',
    seeds: 3,
    options: {
      nodes: 2,
      clockCheck: 1,
      clockToleranceSecs: 30,
      gossipIntervalMs: 1000,
      safetySecs: 40,
    },
    script: [SMALL_JUMP],
    patches: [patch(PeerHealth, 'checked', () => () => {})],
  },
  {
    name: 'takes timestamps from the wall clock alone',
    what: 'a write can get an earlier timestamp than one that its node has merged',
    violates: 'the hybrid logical clock never goes back',
    seeds: 2,
    workload: 'kv',
    options: { skewMs: 2_000 },
    patches: [
      patch(State, 'nextTimestamp', () => {
        return function (this: State<never>) {
          const { node } = this.options as { readonly node: string };
          return nextTimestamp(HLC_ZERO, this.now.wallMs, node)[0];
        };
      }),
    ],
  },
  {
    name: "never marks a rebuilt node's old ID as replaced",
    what: 'the old ID stays a member after its URL has passed to a new node',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'succession',
    seeds: 1,
    options: { nodes: 3, clients: 0, rebuilds: 1, safetySecs: 10, gossipIntervalMs: 2000 },
    script: [empty(5, 2)],
    patches: [patch(RebuildDetector, 'overdue', () => () => [])],
  },
  {
    name: 'does not announce its shared settings',
    what: 'a node withdraws its fingerprints, so its peers cannot notice a difference',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'announcements',
    seeds: 2,
    options: { clients: 1, safetySecs: 10 },
    build: onStep((step, { machine }) => (now, input) => {
      const effects = step(now, input);
      if (input.kind !== 'boot' && input.kind !== 'configure') return effects;
      const policy = { ...machine.policy, fingerprints: {} };
      return [...effects, ...step(now, { kind: 'configure', policy })];
    }),
  },
];

function servesEarly(): readonly Patch[] {
  const notified = new WeakSet<Bootstrap>();
  const alone = {
    peers: [],
    urlOf: () => '',
    unknownUrls: [],
    indirectUrls: [],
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
