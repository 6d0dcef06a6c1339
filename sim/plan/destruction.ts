// Plans the permanent loss of a machine, with its disk. As with removals, node 0 stays, and so do at
// least two of the nodes that started the cluster.

import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import { BOUNDARIES } from './faults.ts';
import { isByzantine, isJoiner } from './members.ts';
import type { Decision, Planner } from './plan.ts';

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

/** Moves what is planned for a machine after its destruction to its neighbour, or else drops it. */
export function aimAtSurvivors(decisions: readonly Decision[]): readonly Decision[] {
  const destruction = decisions.find((decision) => decision.kind === 'destroy');
  if (destruction === undefined) return decisions;
  const lost = destruction.node;
  const survives = (node: number): boolean => node !== lost;
  return decisions.flatMap((decision): readonly Decision[] => {
    if (decision.atUs <= destruction.atUs) return [decision];
    const keepIf = (isUseful: boolean) => (isUseful ? [decision] : []);
    switch (decision.kind) {
      case 'client':
        return [decision];
      case 'partition':
        return keepIf(decision.from.some(survives) && decision.to.some(survives));
      case 'link':
      case 'message':
        return keepIf(survives(decision.from) && survives(decision.to));
      case 'clone':
        return keepIf(survives(decision.node) && survives(decision.source));
      case 'return':
        return keepIf(survives(decision.node));
      default:
        return [survives(decision.node) ? decision : { ...decision, node: lost - 1 }];
    }
  });
}
