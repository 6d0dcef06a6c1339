// Plans the races of a seed. They start at even intervals, so that one rarely spoils the next, and in
// a random order in which none is repeated before all have run.

import { HOUR, SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import { shuffled } from '../plan/faults.ts';
import type { Decision, Planner } from '../plan/plan.ts';
import { drawCast, scheduled } from '../timing/script.ts';
import { CHANGES } from './changes.ts';
import { CONFLICTS } from './conflicts.ts';

const RACES = Object.values({ ...CHANGES, ...CONFLICTS });
const ORDER = stream('race.order');
const CAST = stream('race.cast');
const MAX_RACES = 10_000;

export const planRaces: Planner = (draws, options) => {
  const { racesPerHour, safetySecs, nodes, clients } = options;
  if (racesPerHour === 0 || nodes < 2 || clients === 0) return [];
  const gapUs = Math.floor(HOUR / racesPerHour);
  const order = shuffled(draws.sequence(ORDER, 0), RACES.length);
  const decisions: Decision[] = [];
  let startUs = gapUs;
  for (let count = 0; count < MAX_RACES && startUs < safetySecs * SECOND; count++) {
    const race = RACES[order[count % RACES.length]!]!;
    const cast = drawCast(draws.sequence(CAST, count), options, startUs);
    const script = scheduled(race({ ...cast, client: count % clients }), cast) ?? [];
    decisions.push(...script);
    if (script.length > 0) startUs += gapUs;
  }
  return decisions;
};
