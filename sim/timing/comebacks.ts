// Plans the return of a node after another has taken its place. Each takes several
// faults in the right order, which random timing hardly ever produces.

import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import type { Decision, Planner } from '../plan/plan.ts';
import { type Cast, crash, drawCast, oldDiskReturns, scheduled } from './script.ts';

const COMEBACK = stream('comeback');
/** Long enough for the peers to give up on a node, if they gossip every few seconds. */
const AWAY_SECS = 15;

export const planComebacks: Planner = (draws, options) => {
  if (options.comebacks === 0 || options.nodes < 2) return [];
  return [originalReturns, replacedNodeReturns].flatMap((script, index) => {
    const cast = drawCast(draws.sequence(COMEBACK, index), options, 0);
    return scheduled(script(cast), cast) ?? [];
  });
};

/** The peers sync with a clone by then, so the original yields, and resumes once the clone stops. */
function originalReturns({ draw, node, peer }: Cast): readonly Decision[] {
  const secs = draw.between(5, 12);
  return [
    crash(secs, node, AWAY_SECS),
    { kind: 'clone', atUs: (secs + 2) * SECOND, node: peer, source: node, downUs: SECOND },
  ];
}

function replacedNodeReturns({ draw, node, options }: Cast): readonly Decision[] {
  if (options.rebuilds === 0) return [];
  return oldDiskReturns(draw.between(5, 12), node, AWAY_SECS + draw.below(10));
}
