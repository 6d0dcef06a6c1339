// Splits a cluster of five or more nodes in two, and has clients write on both sides.

import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import { isJoiner } from '../plan/members.ts';
import type { Decision, Planner } from '../plan/plan.ts';
import { aimed } from './aim.ts';
import { type Cast, drawCast, partition, scheduled, type Writes } from './script.ts';
import type { Windows } from './window.ts';

export const SPLIT_FROM_NODES = 5;
const SPLIT = stream('split');
/** A longer run is split as early and as briefly as one of this length. */
const MAX_RUN_SECS = 60;

/** Aims the other faults. They start after the first writes, or the cluster might never form. */
export function withSplit(planFaults: Planner, windows: Windows, writes: Writes): Planner {
  return (draws, options) => {
    const faultsFrom = (us: number) => aimed(planFaults, windows, writes, us)(draws, options);
    if (options.nodes < SPLIT_FROM_NODES) return faultsFrom(0);
    const draw = draws.sequence(SPLIT, 0);
    const percentUs = (Math.min(options.safetySecs, MAX_RUN_SECS) * SECOND) / 100;
    // Machines are destroyed or removed only after the first fifth of a run.
    const cast = drawCast(draw, options, draw.between(12, 17) * percentUs);
    const forSecs = (draw.between(40, 60) * percentUs) / SECOND;
    const script = scheduled(split(cast, forSecs, writes), cast);
    return script === undefined ? faultsFrom(0) : [...script, ...faultsFrom(25 * percentUs)];
  };
}

function split(cast: Cast, forSecs: number, writes: Writes): readonly Decision[] {
  const { draw, options, startUs } = cast;
  // Dealing the nodes out in this order gives each side its share of those that are running.
  const nodes = cast.nodes.toSorted((a, b) => +isJoiner(a, options) - +isJoiner(b, options));
  const side = (parity: number) =>
    nodes.filter((_, index) => index % 2 === parity).sort((a, b) => a - b);
  // One client writes at a node of each side, and then the next client at two others.
  const writers = options.clients * options.flowsPerHour === 0 ? [] : nodes.slice(0, 4);
  const traffic = writers.flatMap((node, index) => {
    const turn = Math.floor(index / 2);
    const writer = { ...drawCast(draw, options, startUs), client: turn % options.clients };
    return writes((forSecs * (1 + 4 * turn)) / 100, writer, node);
  });
  return [partition(0, side(0), side(1), forSecs), ...traffic];
}
