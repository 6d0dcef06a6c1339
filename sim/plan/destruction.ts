// Plans the permanent loss of a machine, with its disk. As with removals, node 0 stays, and so do at
// least two of the nodes that started the cluster.

import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import { BOUNDARIES } from './faults.ts';
import { isByzantine, isJoiner } from './members.ts';
import type { Planner } from './plan.ts';

const DESTROY = stream('fault.destroy');

export const planDestruction: Planner = (draws, options) => {
  const founders = Array.from({ length: options.nodes }, (_, index) => index).filter((index) => {
    return !isByzantine(index, options) && !isJoiner(index, options);
  });
  if (options.destroy === 0 || founders.length - options.removals < 3) return [];
  const draw = draws.sequence(DESTROY, 0);
  const endUs = options.safetySecs * SECOND;
  return [
    {
      kind: 'destroy',
      atUs: draw.between(Math.floor(endUs / 5), endUs - 1),
      node: draw.pick(founders.slice(1)),
      boundary: draw.below(BOUNDARIES),
      unsynced: draw.chance(600_000),
    },
  ];
};
