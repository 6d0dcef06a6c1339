// Plans for the states that take time to reach: bursts of activity in a run of days, and absences
// that outlast the tombstones.

import { MS, SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import type { Decision, Fault, Planner } from './plan.ts';

export const BURSTS = 6;
const ABSENCE = stream('fault.absence');

/**
 * Plans `activeSecs` of activity, and spreads it over the safety phase in bursts. Faults and
 * requests thus overlap as they do in a short run. A fault that is in progress at the end of one
 * burst lasts into the next.
 */
export function inBursts(planner: Planner): Planner {
  return (draws, options) => {
    const { activeSecs, safetySecs } = options;
    if (activeSecs === 0 || activeSecs >= safetySecs) return planner(draws, options);
    const burstUs = Math.ceil((activeSecs * SECOND) / BURSTS);
    const gapUs = Math.floor(((safetySecs - activeSecs) * SECOND) / (BURSTS - 1));
    const spread = (atUs: number): number => atUs + Math.floor(atUs / burstUs) * gapUs;
    const short = planner(draws, { ...options, safetySecs: activeSecs });
    return short.map((decision) => {
      // Nodes poll through a firewall every second, which would take millions of events.
      const isFirewall = 'firewall' in decision && decision.firewall !== 'none';
      return isFirewall ? { ...decision, atUs: spread(decision.atUs) } : retimed(decision, spread);
    });
  };
}

/** Maps every time in a decision, including its end. */
export function retimed(decision: Decision, spread: (atUs: number) => number): Decision {
  const atUs = spread(decision.atUs);
  const lasting = (forUs: number): number => spread(decision.atUs + forUs) - atUs;
  return {
    ...decision,
    atUs,
    ...('forUs' in decision && { forUs: lasting(decision.forUs) }),
    ...('downUs' in decision && { downUs: lasting(decision.downUs) }),
    ...('backupUs' in decision && { backupUs: spread(decision.backupUs) }),
  };
}

/** Takes a node down or cuts it off for long enough that its peers purge tombstones without it. */
export const planAbsences: Planner = (draws, options) => {
  const { nodes, absences, safetySecs, tombstoneTtlSecs, sweepCautionMs } = options;
  const purgeUs = tombstoneTtlSecs * SECOND + (sweepCautionMs + 2 * options.sweepIntervalMs) * MS;
  return Array.from({ length: nodes < 2 ? 0 : absences }, (_, count): Fault => {
    const draw = draws.sequence(ABSENCE, count);
    const node = draw.below(nodes);
    const forUs = purgeUs + draw.below(2 * purgeUs);
    // It begins during activity, so that the node misses deletions of records that it knows.
    const firstBurstSecs = Math.floor(options.activeSecs / BURSTS);
    const atUs = draw.below((firstBurstSecs || Math.ceil(safetySecs * 0.7)) * SECOND);
    if (draw.chance(300_000) || options.partitionsPerHour === 0)
      return {
        kind: 'crash',
        atUs,
        node,
        boundary: 0,
        unsynced: false,
        downUs: forUs,
      };
    const others = Array.from({ length: nodes }, (_, index) => index).filter((n) => n !== node);
    return {
      kind: 'partition',
      atUs,
      forUs,
      from: [node],
      to: others,
      bothWays: true,
      firewall: 'none',
    };
  });
};
