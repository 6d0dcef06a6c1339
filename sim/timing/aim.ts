// Times a seed's faults by what the nodes are doing. Any fault can wait for any window, and then
// lasts a little less or a little longer than one of that window's timeouts.

import { MS, SECOND } from '../lib/clock.ts';
import { type Sequence, stream } from '../lib/prng.ts';
import { shuffled } from '../plan/faults.ts';
import type { Decision, Planner } from '../plan/plan.ts';
import { atAnyNode, type Cast, drawCast, scheduled, type Writes } from './script.ts';
import type { Window, Windows } from './window.ts';

/** How far a duration is from its timeout, in thousandths of it. */
const MARGINS = [-100, -10, -1, 1, 10, 100, 300];

/** Aims the share `aimedPpm` of a planner's faults. No fault, or cause of one, precedes `fromUs`. */
export function aimed(planFaults: Planner, windows: Windows, writes: Writes, fromUs = 0): Planner {
  return (draws, options) => {
    const faults = planFaults(draws, options).filter(({ atUs }) => atUs >= fromUs);
    if (options.clients * options.flowsPerHour === 0) return faults;
    const possible = Object.entries(windows).filter(
      ([, { canOpen }]) => canOpen?.(options) ?? options.nodes > 1,
    );
    return faults.flatMap((fault) => {
      const draw = draws.sequence(stream(`aim.${fault.atUs}`), 0);
      // A change of host comes with crashes that are timed by it.
      if ('host' in fault || 'when' in fault || !draw.chance(options.aimedPpm)) return [fault];
      const cast = drawCast(draw, options, fault.atUs);
      for (const index of shuffled(draw, possible.length)) {
        const [name, window] = possible[index]!;
        const causes = window.causes?.(cast) ?? [];
        const firstSecs = Math.min(0, ...causes.map(({ atUs }) => atUs / SECOND));
        const script = scheduled([...causes, ...writes(firstSecs, cast)], cast);
        if (script === undefined || script.some(({ atUs }) => atUs < fromUs)) continue;
        return [atAnyNode(name, lasting(fault, durationUs(window, cast), draw)), ...script];
      }
      return [fault];
    });
  };
}

/** Prefers a timeout that expires before all faults end anyway. */
function durationUs({ timeoutsMs }: Window, { draw, options, startUs }: Cast): number {
  const leftMs = (options.safetySecs * SECOND - startUs) / MS;
  const inTime = timeoutsMs(options).filter((ms) => ms < leftMs);
  const timeoutMs = inTime.length > 0 ? draw.pick(inTime) : options.faultSecs * 1000;
  return timeoutMs * (MS + draw.pick(MARGINS));
}

function lasting(fault: Decision, us: number, draw: Sequence): Decision {
  if (fault.kind === 'link' && draw.chance(500_000)) {
    // Only a single message can be late by an exact time.
    const { atUs, from, to } = fault;
    const late = { fate: 'reordered', type: 'any', skip: 0, delayUs: us, lie: 'none' } as const;
    return { kind: 'message', atUs, from, to, ...late };
  }
  if (fault.kind === 'clock' && fault.monoByUs > 0) return { ...fault, monoByUs: us };
  // A later boundary would lie beyond the window.
  if (fault.kind === 'crash')
    return { ...fault, boundary: draw.below(6), unsynced: false, downUs: us };
  if ('downUs' in fault) return { ...fault, downUs: us };
  return 'forUs' in fault ? { ...fault, forUs: us } : fault;
}
