// Derives a run's options from its seed. Each option is drawn on its own, so overriding one does not
// change the others, except that the size and length of a run rule out some values.

import { Draws, stream } from '../lib/prng.ts';
import { aimAtSurvivors } from '../plan/destruction.ts';
import type { OptionName, Options } from '../plan/options.ts';
import { type Plan, type Planner, sorted } from '../plan/plan.ts';
import { SPLIT_FROM_NODES } from '../timing/split.ts';
import { focusOf, type Swarm } from './focus.ts';
import { OPTION_NAMES, optionSpec } from './table.ts';

const PICK = stream('options');
const VARY = stream('options.vary');

/** Records that one flow creates, counting the intermediate versions that get synced. */
const RECORDS_PER_FLOW = 8;
const MAX_SETTLE_SECS = 100_000;
/** Gossip rounds for the longest quarantine to end, and for a few syncs and takeovers after it. */
const SETTLE_ROUNDS = 30;

/** The usual values for a cluster that is large enough to be split. */
const SPLIT_SWARM: Swarm = {
  // With more skew or loss, it would often serve no client at all.
  skewMs: [5000],
  lossPpm: [0, 0, 2000],
  corruptPpm: [0, 0, 2000],
  // Leases can expire during the partition.
  ownershipTtlSecs: [5, 15],
  // Smaller clusters go through the same tables at a fraction of the cost.
  edgeCases: [0],
};
/** What such a cluster gets whatever its focus is. */
const SPLIT_MINIMUMS: Partial<Options> = { skewMs: 5000, joins: 1, partitionsPerHour: 1 };

/** With heavy loss, or skew beyond the tolerance, a short run would end before the cluster forms. */
const SHORT_SWARM: Swarm = {
  lossPpm: [0, 0, 0, 2000, 20_000, 50_000, 20_000],
  clockToleranceSecs: [604_800],
};
const SHORT_SECS = 45;

export function planOf(
  seed: number,
  overrides: Partial<Options>,
  planners: readonly Planner[],
): Plan {
  const options = resolve(seed, overrides);
  const draws = new Draws(seed);
  const decisions = planners.flatMap((planner) => planner(draws, options));
  return { seed, options, decisions: sorted(aimAtSurvivors(decisions)) };
}

/**
 * The options for a seed: overrides, then the values of its focus, then swarm values, then
 * defaults. Unless overridden, `livenessSecs` is extended to the time that the cluster needs to
 * settle.
 */
export function resolve(seed: number, overrides: Partial<Options> = {}): Options {
  const draws = new Draws(seed);
  const focus = focusOf(seed, overrides);
  const valueOf = (name: OptionName): number => {
    const { swarm, variants, default: fallback } = optionSpec(name);
    const isVaried = variants && draws.chance(valueOf('buggifyPpm'), VARY, stream(name), 0);
    const isSplit = name !== 'nodes' && valueOf('nodes') >= SPLIT_FROM_NODES;
    const isShort = name in SHORT_SWARM && valueOf('safetySecs') <= SHORT_SECS;
    const usual =
      (isSplit && SPLIT_SWARM[name]) ||
      (isShort && SHORT_SWARM[name]) ||
      (isVaried ? variants : swarm);
    const values = focus.swarm[name] ?? (focus.isQuiet ? undefined : usual) ?? [fallback];
    const drawn = values[draws.below(values.length, PICK, stream(name), 0)]!;
    return overrides[name] ?? Math.max(drawn, (isSplit && SPLIT_MINIMUMS[name]) || 0);
  };
  const options = Object.fromEntries(OPTION_NAMES.map((name) => [name, valueOf(name)])) as Options;
  return { ...options, livenessSecs: overrides.livenessSecs ?? settleSecs(options) };
}

/**
 * Allows twice the estimated time for a node that lost its disk to refetch everything, delta by
 * delta, with a timeout per lost message. Small deltas, slow links and many clients add up.
 */
function settleSecs(options: Options): number {
  const { clients, flowsPerHour, activeSecs, safetySecs, pageRecords, lossPpm } = options;
  const flows = (clients * flowsPerHour * (activeSecs || safetySecs)) / 3600;
  const arrives = 1 - lossPpm / 1_000_000;
  const lostSecs = (1 - arrives * arrives) * (options.exchangeTimeoutMs / 1000);
  const pageSecs = (2 * options.delayUs) / 1_000_000 + lostSecs;
  const fetchSecs = ((flows * RECORDS_PER_FLOW) / pageRecords) * pageSecs;
  const roundsSecs = (SETTLE_ROUNDS * options.gossipIntervalMs) / 1000;
  const neededSecs = Math.ceil(Math.max(2 * fetchSecs, roundsSecs));
  return Math.max(options.livenessSecs, Math.min(neededSecs, MAX_SETTLE_SECS));
}
