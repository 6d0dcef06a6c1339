// The simulator's benchmark: how many mutants (deliberate bugs) it catches per minute of CPU time.
// As in `npm run sim -- --mutants`, a catch counts only if the same seed passes without the mutant,
// and the time includes that control run. Each round uses different seeds. The benchmark also times
// one run without faults, to show how fast virtual time passes.

import type { Mutant } from '../../sim/check/mutant.ts';
import { MUTANTS } from '../../sim/mutants/all.ts';
import { prove } from '../../sim/mutants/prove.ts';
import { quiet } from '../../sim/options/table.ts';
import type { Options } from '../../sim/plan/options.ts';
import { run } from '../../sim/run.ts';
import { defaultPlan, workloadOf } from '../../sim/workloads.ts';
import { ownCpuMs } from '../rig/process-usage.ts';
import type { Benchmark } from './benchmark.ts';
import { integer, type Values } from './options.ts';
import { figure, median } from './report.ts';

const OPTIONS = {
  seeds: integer('seeds', 10, [1, 10_000], 'seeds to try per mutant, unless it declares more'),
  rounds: integer(
    'rounds',
    3,
    [1, 100],
    'rounds, each with different seeds; the median is printed',
  ),
};

type SimOptions = Values<typeof OPTIONS>;

export const simBenchmark: Benchmark<typeof OPTIONS, SimResult> = {
  name: 'sim',
  summary: 'mutants (deliberate bugs) that the simulator catches per CPU-minute',
  options: OPTIONS,
  run: runSim,
  render: renderSim,
  hasFailed: ({ failures }) => failures.length > 0,
};

export interface SimRound {
  readonly caught: number;
  /** CPU time of the whole process, including garbage collection. */
  readonly cpuMs: number;
}

export interface SimResult {
  readonly options: SimOptions;
  readonly node: string;
  readonly mutants: number;
  readonly rounds: readonly SimRound[];
  /** Virtual time per CPU time in the run without faults. */
  readonly speedup: number;
  /** Mutants that survived, and the run without faults if it failed. */
  readonly failures: readonly string[];
}

/** Five nodes with the default gossip interval, and 300 flows in an hour. */
const CALM: Options = quiet({
  nodes: 5,
  gossipIntervalMs: 15_000,
  clients: 5,
  flowsPerHour: 60,
  safetySecs: 3600,
});
/** The distance between the first seeds of two rounds. */
const ROUND_SEEDS = 10_000;
const MINUTE_MS = 60_000;

/** Tests pass fewer `mutants` and a shorter `calm` run. */
export function runSim(
  options: SimOptions,
  print: (line: string) => void,
  mutants: readonly Mutant[] = MUTANTS,
  calm: Options = CALM,
): SimResult {
  const failures: string[] = [];
  const rounds: SimRound[] = [];
  for (let round = 0; round < options.rounds; round++) {
    const from = 1 + round * ROUND_SEEDS;
    const startMs = ownCpuMs();
    const survivors = mutants.filter((mutant) => {
      return prove(mutant, from, Math.max(mutant.seeds, options.seeds)).seeds === undefined;
    });
    const cpuMs = ownCpuMs() - startMs;
    rounds.push({ caught: mutants.length - survivors.length, cpuMs });
    failures.push(...survivors.map(({ name }) => `survived from seed ${from}: ${name}`));
    print(`round ${round + 1} of ${options.rounds}: ${figure(cpuMs / 1000)} s of CPU`);
  }
  const plan = defaultPlan(1, calm, 'acme');
  const startMs = ownCpuMs();
  const { verdict, virtualUs } = run(plan, workloadOf(plan));
  const speedup = virtualUs / 1000 / (ownCpuMs() - startMs);
  if (verdict !== 'pass') failures.push(`the run without faults: ${verdict}`);
  return { options, node: process.version, mutants: mutants.length, rounds, speedup, failures };
}

export function renderSim({ node, mutants, rounds, speedup, failures }: SimResult): string {
  const rate = median(rounds.map(({ caught, cpuMs }) => (caught / cpuMs) * MINUTE_MS));
  const caught = rounds.reduce((sum, round) => sum + round.caught, 0);
  return [
    `mutants caught per CPU-minute    ${figure(rate)}`,
    `mutants caught                   ${caught} of ${mutants * rounds.length}`,
    `speed of a run without faults    ${figure(speedup)} times real time, by CPU time`,
    `Rounds: ${rounds.length} of ${mutants} mutants each; the rate is their median. Node ${node}.`,
    ...failures.map((failure) => `FAILURE ${failure}`),
    '',
  ].join('\n');
}
