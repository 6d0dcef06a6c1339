// The table of benchmarks, and the usage and the parser that are derived from it.
// Invariant: an unknown option or a value out of bounds is refused before anything starts.

import { parseArgs } from 'node:util';
import type { Benchmark } from './benchmark.ts';
import { channelBenchmark } from './channel.ts';
import { clusterBenchmark } from './cluster.ts';
import { cpuBenchmark } from './cpu.ts';
import { crlBenchmark } from './crl.ts';
import { enrollmentBenchmark } from './enrollment.ts';
import { gossipBenchmark } from './gossip.ts';
import { growthBenchmark } from './growth.ts';
import { idleBenchmark } from './idle.ts';
import { importBenchmark } from './import.ts';
import { joinBenchmark } from './join.ts';
import { journalBenchmark } from './journal.ts';
import { logBenchmark } from './log.ts';
import type { Flag } from './options.ts';
import { overloadBenchmark } from './overload.ts';
import { predictionBenchmark } from './prediction.ts';
import { previewBenchmark } from './preview.ts';
import { renewalsBenchmark } from './renewals.ts';
import { repairBenchmark } from './repair.ts';
import { restoreBenchmark } from './restore.ts';
import { searchBenchmark } from './search.ts';
import { simBenchmark } from './sim.ts';
import { waitsBenchmark } from './waits.ts';

export interface Invocation {
  readonly benchmark: Benchmark;
  /** The values of the benchmark's own options, and the two members that every benchmark has. */
  readonly options: {
    readonly command: string;
    readonly asJson: boolean;
    readonly [key: string]: unknown;
  };
}

export const BENCHMARKS: readonly Benchmark[] = [
  cpuBenchmark,
  enrollmentBenchmark,
  idleBenchmark,
  growthBenchmark,
  simBenchmark,
  joinBenchmark,
  repairBenchmark,
  crlBenchmark,
  journalBenchmark,
  restoreBenchmark,
  importBenchmark,
  gossipBenchmark,
  channelBenchmark,
  clusterBenchmark,
  overloadBenchmark,
  logBenchmark,
  searchBenchmark,
  renewalsBenchmark,
  predictionBenchmark,
  previewBenchmark,
  waitsBenchmark,
];

const FLAG_WIDTH = 20;

export const USAGE = `Usage: npm run bench -- BENCHMARK [OPTIONS] [--json]

${BENCHMARKS.map(usageOf).join('\n\n')}

--json prints the result as JSON. Progress always goes to standard error.
--database also takes postgres or mariadb. Set AKAMU_TEST_POSTGRES_URL or AKAMU_TEST_MARIADB_URL.
Only enrollment, cluster, and cpu on one node serve their clients over HTTPS.

Exit code: 0 for success, 1 for any failure, 2 for a usage error.`;

/** Returns undefined if no benchmark is named. Throws on a usage error. */
export function parseInvocation(args: readonly string[]): Invocation | undefined {
  const { values, positionals } = parseFlags(args);
  if (positionals.length === 0) return undefined;
  const command = positionals.join(' ');
  const benchmark = BENCHMARKS.find(({ name }) => name === command);
  if (benchmark === undefined) throw new Error(`unknown benchmark: ${command}`);
  const accepted = ['json', ...flagsOf(benchmark).map(({ name }) => name)];
  const unknown = Object.keys(values).find((name) => !accepted.includes(name));
  if (unknown !== undefined) throw new Error(`${command} does not take --${unknown}`);
  const own = Object.entries(benchmark.options).map(([key, option]) => [key, option.read(values)]);
  const options = { command, ...Object.fromEntries(own), asJson: values.json === true };
  benchmark.check?.(options);
  return { benchmark, options };
}

/** Accepts the flags of every benchmark, because they may come before its name. */
function parseFlags(args: readonly string[]) {
  const types = BENCHMARKS.flatMap(flagsOf).map(({ name, value }) => {
    return [name, { type: value === undefined ? 'boolean' : 'string' }] as const;
  });
  const options = { ...Object.fromEntries(types), json: { type: 'boolean' } } as const;
  return parseArgs({ args: [...args], options, allowPositionals: true });
}

function usageOf(benchmark: Benchmark): string {
  const lines = flagsOf(benchmark).map(({ name, value = '', help }) => {
    return `  ${`--${name} ${value}`.padEnd(FLAG_WIDTH)}  ${help}`;
  });
  return [`${benchmark.name}: ${benchmark.summary}`, ...lines].join('\n');
}

function flagsOf({ options }: Benchmark): readonly Flag[] {
  return Object.values(options).flatMap(({ flags }) => flags);
}
