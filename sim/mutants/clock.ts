// Mutants of the check that takes a node with a wrong clock out of service.

import { PeerClocks } from '../../core/gossip/clocks/peer-clocks.ts';
import { type Mutant, patch, UNCHANGED } from '../check/mutant.ts';

const JUMPS = {
  clockCheck: 1,
  clockToleranceSecs: 30,
  clockJumpsPerHour: 120,
  gossipIntervalMs: 1000,
  safetySecs: 40,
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
    seeds: 40,
    options: { ...JUMPS, nodes: 2 },
    build: UNCHANGED,
    patches: [patch(PeerClocks, 'checked', () => () => {})],
  },
];
