// Mutants of the check that takes a node with a wrong clock out of service.

import { PeerClocks } from '../../core/gossip/clocks/peer-clocks.ts';
import { type Mutant, patch, UNCHANGED } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import type { Decision } from '../plan/plan.ts';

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

export const CLOCK: readonly Mutant[] = [
  {
    name: 'ignores the clocks of its peers',
    what: 'a node whose clock is wrong keeps serving',
    catchers: ['wrong-clock'],
    seeds: 24,
    options: { nodes: 3, skewMs: 1_000_000, clockCheck: 1, safetySecs: 15 },
    build: UNCHANGED,
    patches: [patch(PeerClocks, 'observe', () => () => {})],
  },
  {
    name: "counts each peer's clock twice",
    what: 'one peer with a wrong clock can take a node out of service',
    catchers: ['wrong-clock'],
    seeds: 8,
    options: { skewMs: 3_000_000, clockCheck: 1, safetySecs: 15 },
    build: UNCHANGED,
    patches: [
      patch(PeerClocks, 'observe', (real) => {
        return function (this: PeerClocks, peer, theirMs, now) {
          for (const name of [peer, `${peer} again`]) real.call(this, name, theirMs, now);
        };
      }),
    ],
  },
  {
    name: 'keeps serving when peers reject its timestamps',
    what: 'syncs that fail because of a timestamp are not recorded',
    catchers: ['wrong-clock'],
    seeds: 3,
    options: {
      nodes: 2,
      clockCheck: 1,
      clockToleranceSecs: 30,
      gossipIntervalMs: 1000,
      safetySecs: 40,
    },
    script: [SMALL_JUMP],
    build: UNCHANGED,
    patches: [patch(PeerClocks, 'checked', () => () => {})],
  },
];
