// Plans the races of a seed. They start at even intervals, so that one rarely spoils the next, and in
// a random order in which none is repeated before all have run.

import { HOUR, SECOND } from '../lib/clock.ts';
import { type Sequence, stream } from '../lib/prng.ts';
import { shuffled } from '../plan/faults.ts';
import { retimed } from '../plan/long-runs.ts';
import type { Options } from '../plan/options.ts';
import { type Decision, happens, type Planner } from '../plan/plan.ts';
import { CHANGES } from './changes.ts';
import { CONFLICTS } from './conflicts.ts';
import { RECOVERIES } from './recoveries.ts';
import type { Cast } from './script.ts';

const RACES = Object.values({ ...CHANGES, ...CONFLICTS, ...RECOVERIES });
const ORDER = stream('race.order');
const CAST = stream('race.cast');
const MAX_RACES = 10_000;
/** `create-operator` makes an ID from its pick, so stay clear of those of other planners. */
const FIRST_PICK = 1_000_000;

export const planRaces: Planner = (draws, options) => {
  const { racesPerHour, safetySecs, nodes, clients } = options;
  if (racesPerHour === 0 || nodes < 2 || clients === 0) return [];
  const gapUs = Math.floor(HOUR / racesPerHour);
  const order = shuffled(draws.sequence(ORDER, 0), RACES.length);
  const decisions: Decision[] = [];
  let startUs = gapUs;
  for (let count = 0; count < MAX_RACES && startUs < safetySecs * SECOND; count++) {
    const race = RACES[order[count % RACES.length]!]!;
    const script = race(drawCast(draws.sequence(CAST, count), options, count, startUs));
    const timed = script.map((decision) => retimed(decision, (atUs) => startUs + atUs));
    // A race that is cut short would not undo its changes to the settings.
    if (timed.every((decision) => happens(decision, options))) decisions.push(...timed);
    if (script.length > 0) startUs += gapUs;
  }
  return decisions;
};

function drawCast(draw: Sequence, options: Options, count: number, startUs: number): Cast {
  const nodes = shuffled(draw, options.nodes);
  return {
    draw,
    options,
    startUs,
    nodes,
    node: nodes[0]!,
    peer: nodes[1]!,
    client: count % options.clients,
    identifiers: [{ type: 'dns', value: `race-${count}.example` }],
    pick: FIRST_PICK + count,
  };
}
