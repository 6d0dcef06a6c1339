// The shared builder for plans of operator actions at random times.
// Invariant: each plan draws its times from its own stream, so no other plan shifts them.

import { HOUR, SECOND } from '../../lib/clock.ts';
import type { Draws, Stream } from '../../lib/prng.ts';
import type { Options } from '../../plan/options.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';

/** Draws one action; `count` is its index in the plan. */
type Draw = (
  draws: Draws,
  options: Options,
  count: number,
) => Pick<OperatorDecision, 'node' | 'operation' | 'with'>;

/** Plans actions for the safety phase at the given hourly rate, with exponential gaps. */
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
