// What operators do at random moments: one plan for each of their subjects, all made here.
// Invariant: the moments of a plan are draws of its own stream, so that no other plan moves them.

import { HOUR, SECOND } from '../lib/clock.ts';
import type { Draws, Stream } from '../lib/prng.ts';
import type { Options } from '../plan/options.ts';
import type { OperatorDecision, Planner } from '../plan/plan.ts';

/** What is drawn for a moment; `count` numbers the moments of a plan. */
type Draw = (
  draws: Draws,
  options: Options,
  count: number,
) => Pick<OperatorDecision, 'node' | 'operation' | 'with'>;

/** Decisions with exponential gaps, so many an hour, while the safety phase lasts. */
export function planActs(perHour: (options: Options) => number, gap: Stream, draw: Draw): Planner {
  return (draws, options) => {
    const rate = perHour(options);
    const decisions: OperatorDecision[] = [];
    if (rate === 0) return decisions;
    const meanUs = Math.floor(HOUR / rate);
    for (let atUs = 0, count = 0; ; count++) {
      atUs += 1 + draws.exponential(meanUs, gap, 0, count);
      if (atUs >= options.safetySecs * SECOND) return decisions;
      decisions.push({ kind: 'operator', atUs, ...draw(draws, options, count) });
    }
  };
}
