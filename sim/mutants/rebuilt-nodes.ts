// Mutants of how a rebuilt node replaces its old identity. The rules in sim/check/mutant.ts apply.

import { Gossip } from '../../core/gossip/gossip.ts';
import { RebuildDetector } from '../../core/gossip/members/rebuild-detector.ts';
import { type Mutant, patch, UNCHANGED } from '../check/mutant.ts';

const REBUILDS = { nodes: 3, clients: 2, rebuilds: 1, emptiesPerHour: 120, faultSecs: 1 };

export const REBUILT_NODES: readonly Mutant[] = [
  {
    name: "never marks a rebuilt node's old ID as replaced",
    what: 'the old ID stays a member after its URL has passed to a new node',
    catchers: ['liveness: succession'],
    seeds: 4,
    options: { ...REBUILDS, livenessSecs: 200 },
    build: UNCHANGED,
    patches: [patch(RebuildDetector, 'overdue', () => () => [])],
  },
  {
    name: 'never reinstates a replaced node',
    what: 'neither a handshake nor a sync undoes a replacement',
    catchers: ['liveness: succession', 'liveness: convergence', 'liveness: clients'],
    seeds: 12,
    options: { ...REBUILDS, restoresPerHour: 120, livenessSecs: 200 },
    build: UNCHANGED,
    patches: [
      patch(Gossip, 'step', (real) => {
        return function (this: Gossip, ...given: Parameters<Gossip['step']>) {
          const effects = real.apply(this, given);
          const isReturn = effects.some((effect) => {
            return effect.kind === 'event' && effect.event.kind === 'node-reinstated';
          });
          return isReturn ? effects.filter(({ kind }) => kind !== 'write') : effects;
        } as Gossip['step'];
      }),
    ],
  },
];
