// Scores the default swarm: runs its seeds without mutants to learn what each reaches, and then
// replays them with a sample of mutants.

import type { Output } from '../../sim/cli/command/terminal.ts';
import { countText, numberText, row } from '../../sim/report/layout.ts';
import type { Site } from './instrument.ts';
import type { Options } from './options.ts';
import { listLines, type Mutant, percent, siteLine, tableLines } from './report.ts';
import { isWithin, sample } from './sample.ts';
import { type Baseline, type Catches, search } from './search.ts';
import type { Runner } from './trial.ts';

/** Consecutive seeds, and the CPU time that they took without mutants. */
interface Batch {
  readonly baselines: readonly Baseline[];
  readonly cpuSecs: number;
}

/** The score so far is printed after this many seeds, which include every focus. */
const BATCH_SEEDS = 20;

export async function score(
  sites: readonly Site[],
  runners: readonly Runner[],
  options: Options,
  output: Output,
): Promise<void> {
  const batches = await runBaselines(runners, options, output);
  const baselines = batches.flatMap((batch) => batch.baselines);
  const isReached = (site: number): boolean => baselines.some(({ reached }) => reached.has(site));
  // No switch can reach code that runs only while its module is loaded.
  const eligible = [...sites.keys()].filter((site) => {
    const isStatic = baselines[0]!.atLoad.has(site) && !isReached(site);
    return !isStatic && isWithin(sites[site]!, options.places);
  });
  if (eligible.length === 0) throw new Error('that code runs only while its module is loaded');
  const unreached = eligible.filter((site) => !isReached(site)).map((site) => sites[site]!);
  const share = percent(unreached.length, eligible.length);
  const total = numberText(eligible.length);
  printAll(output, row('Sites', `${total}; ${unreached.length} never reached (${share})`));
  if (options.listsUnreached) printAll(output, [...unreached.map(siteLine), '']);

  const chosen = sample(sites, eligible, options.seed, options.mutants);
  if (chosen.length === 0) return;
  printAll(
    output,
    row('Sample', `${countText(chosen.length, 'mutant')}, picked by --seed ${options.seed}`),
  );
  const catches = await findCatches(runners, batches, chosen, output);
  const mutants = chosen.map((site): Mutant => {
    const fate = catches.has(site) ? 'caught' : isReached(site) ? 'passed' : 'unreached';
    return { ...sites[site]!, fate };
  });
  const withFate = (fate: Mutant['fate']) => mutants.filter((mutant) => mutant.fate === fate);
  printAll(output, [
    ...(options.isVerbose ? catchLines(sites, catches) : []),
    ...listLines('Reached, but passed', withFate('passed')),
    ...listLines('Never reached', withFate('unreached')),
    '',
    ...tableLines(mutants),
  ]);
}

async function runBaselines(
  runners: readonly Runner[],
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
  runners: readonly Runner[],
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
      await search(runner, baseline, [site], catches);
    });
    await share(runners, shortestFirst, async (runner, baseline) => {
      showProgress();
      await search(runner, baseline, mutants, catches);
      seeds++;
    });
    cpuSecs += batch.cpuSecs;
    const cost = `${Math.round(cpuSecs)} CPU-seconds without mutants`;
    printAll(output, row('Caught', `${catches.size} after ${countText(seeds, 'seed')} (${cost})`));
  }
  return catches;
}

function printAll(output: Output, lines: readonly string[]): void {
  for (const line of lines) output.print(line);
}

function catchLines(sites: readonly Site[], catches: Catches): readonly string[] {
  const lines = [...catches]
    .sort(([a], [b]) => a - b)
    .flatMap(([site, { seed, failure }]) => {
      return [siteLine(sites[site]!), ...row('', `seed ${seed}: ${failure}`)];
    });
  return lines.length === 0 ? [] : ['', 'Caught:', ...lines];
}

/** Gives each task, in order, to the next free runner. */
async function share<T>(
  runners: readonly Runner[],
  tasks: readonly T[],
  perform: (runner: Runner, task: T) => Promise<void>,
): Promise<void> {
  const waiting = tasks.values();
  const work = async (runner: Runner): Promise<void> => {
    for (const task of waiting) await perform(runner, task);
  };
  await Promise.all(runners.map(work));
}
