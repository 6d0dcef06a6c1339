// Takes a node away from its client in the middle of a validation or a signature. Those are usually
// too quick for a fault to hit, so the client's name servers are slow, and the fault waits for its work.
// In a seed with reloads, the settings of the other nodes may rule out the order that they assist with.

import { TRIAL } from '../features/acme/profiles.ts';
import { hostOf, type Restriction } from '../features/enrollment/restrictions.ts';
import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import type { Decision, Planner } from '../plan/plan.ts';
import {
  atAnyNode,
  type Cast,
  crash,
  drawCast,
  isolate,
  pause,
  reload,
  scheduled,
  when,
} from '../timing/script.ts';
import { order, slowOrder } from './actions.ts';

const FAILOVER = stream('failover');
const DRIFT = stream('failover.drift');
/** Long enough for a forwarded request to time out, and for the client to poll again. */
const LOST_SECS = 8;
/** When they start. Each begins after the previous one has ended, and after a large cluster's split. */
const START_SECS = [20, 35, 50, 65, 80];
/** In a shorter run, other faults are too dense to let a client get this far. */
const MIN_RUN_SECS = 60;

/** Plans a few failovers for a seed that aims its faults. */
export const planFailovers: Planner = (draws, options) => {
  const { aimedPpm, clients, flowsPerHour, nodes, safetySecs } = options;
  if (aimedPpm * clients * flowsPerHour === 0 || nodes < 2 || safetySecs < MIN_RUN_SECS) return [];
  return START_SECS.flatMap((secs, count) => {
    const draw = draws.sequence(FAILOVER, count);
    const startUs = secs * SECOND + draw.below(SECOND);
    const cast = drawCast(draw, options, startUs);
    const faults = faultsOf(cast);
    if (faults.length === 0) return [];
    const drift = driftOf({ ...cast, draw: draws.sequence(DRIFT, count) });
    const window = draw.pick(['still validating', 'still validating', 'still signing']);
    const fault = draw.pick(faults);
    const drifting = drift && scheduled([...drift, atAnyNode('still signing', fault)], cast);
    return drifting ?? scheduled([slowOrder(0, cast), atAnyNode(window, fault)], cast) ?? [];
  });
};

/** A slow order, which the other nodes rule out once it exists, or while they are signing it. */
function driftOf(cast: Cast): readonly Decision[] | undefined {
  const { draw, node, nodes, options, pick: site } = cast;
  if (draw.chance(150_000)) return undefined;
  const isDenied = options.rules === 1 && draw.chance(600_000);
  const restriction: Restriction = isDenied ? 'denied names' : 'a removed profile';
  const isLate = draw.chance(400_000);
  const changes = nodes.slice(1).map((other) => reload(1, other, { restriction, site }));
  const identifiers = [{ type: 'dns', value: hostOf(site) }];
  return [
    ...(isDenied ? [] : nodes.map((each) => reload(0, each, { restriction: 'a new profile' }))),
    order(0, cast, { node, slow: true, identifiers, profile: isDenied ? 'none' : TRIAL }),
    ...changes.map((change) => (isLate ? when('signing', change) : change)),
  ];
}

/** A rate of 1 only lets other scripts have the faults that they need. */
function faultsOf(cast: Cast): readonly Decision[] {
  const { node, options } = cast;
  const crashes = options.crashesPerHour > 1 ? [crash(0, node, LOST_SECS)] : [];
  // Only a timeout reveals a silent holder, and a short lease has expired by then.
  if (options.ownershipTtlSecs <= LOST_SECS) return crashes;
  const pauses = options.pausesPerHour > 1 ? [pause(0, node, LOST_SECS)] : [];
  const partitions = options.partitionsPerHour > 1 ? [isolate(0, cast, LOST_SECS)] : [];
  return [...crashes, ...crashes, ...pauses, ...partitions];
}
