// Scores the default swarm: runs its seeds without mutants to learn what each reaches, and then
// replays them with a sample of mutants.

import type { Output } from '../../../sim/cli/command/terminal.ts';
import { countText, row } from '../../../sim/report/layout.ts';
import type { Site } from '../instrument.ts';
import type { Options } from '../options.ts';
import { reachLines, sampleLines, scoreLines } from '../report.ts';
import { isWithin, sample } from '../sample.ts';
import { type Catches, type Check, search } from '../search.ts';
import { share } from '../share.ts';
import type { Outcome, ThreadRunner } from './trial.ts';

/** A seed's run without mutants. */
interface Baseline extends Outcome {
  readonly seed: number;
}

/** Consecutive seeds, and the CPU time that they took without mutants. */
interface Batch {
  readonly baselines: readonly Baseline[];
  readonly cpuSecs: number;
}

/** The score so far is printed after this many seeds, which include every focus. */
const BATCH_SEEDS = 20;
/** A run that is this much longer than its baseline counts as endless. */
const MAX_GROWTH = 4;
/** Leaves a short run the events to reach its liveness deadline. */
const SPARE_EVENTS = 50_000;
/** A group is split much sooner, or each of its parts would wait for that deadline. */
const MAX_GROUP_GROWTH = 2;

export async function scoreSwarm(
  sites: readonly Site[],
  runners: readonly ThreadRunner[],
  options: Options,
  output: Output,
): Promise<void> {
  const batches = await runBaselines(runners, options, output);
  const baselines = batches.flatMap((batch) => batch.baselines);
  const isReached = (site: number): boolean => baselines.some(({ reached }) => reached.has(site));
  // No switch can reach code that runs only while its module is loaded.
  const eligible = [...sites.keys()].filter((site) => {
    const isStatic = baselines[0]!.atLoad.has(site) && !isReached(site);
    return !isStatic && isWithin(sites[site]!, options.paths);
  });
  if (eligible.length === 0) throw new Error('that code runs only while its module is loaded');
  reachLines(sites, eligible, isReached, options).forEach(output.print);
  const chosen = sample(sites, eligible, options.seed, options.mutants);
  sampleLines(chosen, options).forEach(output.print);
  if (chosen.length === 0) return;
  const catches = await findCatches(runners, batches, chosen, output);
  scoreLines(sites, chosen, catches, isReached, options).forEach(output.print);
}

async function runBaselines(
  runners: readonly ThreadRunner[],
  { from, seeds }: Options,
  output: Output,
): Promise<readonly Batch[]> {
  const batches: Batch[] = [];
  for (let done = 0; done < seeds; done += BATCH_SEEDS) {
    const length = Math.min(BATCH_SEEDS, seeds - done);
    const batchSeeds = Array.from({ length }, (_, offset) => from + done + offset);
    const baselines: Baseline[] = [];
    const startCpu = process.cpuUsage();
    await share(runners, batchSeeds, async (runner, seed) => {
      output.progress(`${done + baselines.length}/${seeds} seeds without mutants`);
      const outcome = await runner.run({ seed, mutants: [], maxEvents: Number.POSITIVE_INFINITY });
      if (outcome.failure !== undefined)
        throw new Error(`seed ${seed} fails without mutants: ${outcome.failure}`);
      baselines.push({ ...outcome, seed });
    });
    const { user, system } = process.cpuUsage(startCpu);
    batches.push({ baselines, cpuSecs: (user + system) / 1_000_000 });
  }
  return batches;
}

async function findCatches(
  runners: readonly ThreadRunner[],
  batches: readonly Batch[],
  mutants: readonly number[],
  output: Output,
): Promise<Catches> {
  const catches: Catches = new Map();
  const tried = new Set<number>();
  let seeds = 0;
  let cpuSecs = 0;
  const showProgress = (): void =>
    output.progress(`${tried.size} mutants tried, ${catches.size} caught, ${seeds} seeds done`);
  for (const batch of batches) {
    // Short runs catch most mutants, and leave fewer to be told apart in the long ones.
    const shortestFirst = batch.baselines.toSorted((a, b) => a.events - b.events);
    // A mutant's first run fails so often that it would save nothing to share it.
    await share(runners, mutants, async (runner, site) => {
      const baseline = shortestFirst.find(({ reached }) => reached.has(site));
      if (baseline === undefined || tried.has(site)) return;
      showProgress();
      tried.add(site);
      await search(seedCheck(runner, baseline), [site], catches);
    });
    await share(runners, shortestFirst, async (runner, baseline) => {
      showProgress();
      await search(seedCheck(runner, baseline), mutants, catches);
      seeds++;
    });
    cpuSecs += batch.cpuSecs;
    const cost = `${Math.round(cpuSecs)} CPU-seconds without mutants`;
    row('Caught', `${catches.size} after ${countText(seeds, 'seed')} (${cost})`).forEach(
      output.print,
    );
  }
  return catches;
}

function seedCheck(runner: ThreadRunner, { seed, events, reached }: Baseline): Check {
  return {
    name: `seed ${seed}`,
    reached,
    run: (mutants) => {
      const isAlone = mutants.length === 1;
      const maxEvents = isAlone ? MAX_GROWTH * events + SPARE_EVENTS : MAX_GROUP_GROWTH * events;
      return runner.run({ seed, mutants, maxEvents });
    },
  };
}
