// `npm run drill`: tests the manual's procedures for keys, backups and nodes on real processes, in
// kept sequences or in random ones.
// Invariant: a failure does not end the run. Its sequence and its transcript are saved.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCommandLine } from '../rig/command-line.ts';
import { openTestbed } from '../rig/testbed.ts';
import { type Counts, conclude } from '../rig/verdict.ts';
import { readOptions, USAGE } from './options.ts';
import { type Runner, runSequence } from './run.ts';
import { type Trial, trySeed } from './search.ts';
import { formatSequence } from './sequence.ts';

interface Job {
  readonly name: string;
  readonly start: () => Promise<Trial>;
}

const options = readCommandLine(USAGE, readOptions);
const { program, isVerbose, firstSeed } = options;
const testbed = await openTestbed();
const run: Runner = (setup, commands) =>
  runSequence({ testbed, program, isVerbose }, setup, commands);

conclude(await runJobs(firstSeed === undefined ? replays() : seeds(firstSeed)));
testbed.close();

function* replays(): Generator<Job> {
  for (const { name, setup, commands } of options.replays) {
    yield { name, start: async () => ({ setup, ...(await run(setup, commands)) }) };
  }
}

function* seeds(first: number): Generator<Job> {
  const endMs = performance.now() + options.minutes * 60_000;
  for (let seed = first; seed === first || performance.now() < endMs; seed++) {
    yield { name: `seed-${seed}`, start: () => trySeed(run, seed, options.maxShrinkRuns) };
  }
}

async function runJobs(jobs: Generator<Job>): Promise<Counts> {
  const counts = { passed: 0, failed: 0, skipped: 0, transient: 0 };
  const work = async (): Promise<void> => {
    for (const { name, start } of jobs) {
      const startedMs = performance.now();
      const trial = await start();
      counts[trial.failure ? 'failed' : 'passed']++;
      if (trial.failure?.isTransient) counts.transient++;
      report(name, trial, Math.round((performance.now() - startedMs) / 1000));
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  return counts;
}

function report(name: string, { setup, steps, failure }: Trial, seconds: number): void {
  console.log(`${failure ? 'FAILED' : '  ok '} ${name}: ${steps.length} steps, ${seconds} s`);
  if (failure === undefined) return;
  const file = join(options.out, name);
  const sequence = formatSequence({ why: failure.kind, setup, steps });
  mkdirSync(options.out, { recursive: true });
  writeFileSync(`${file}.toml`, sequence);
  writeFileSync(`${file}.log`, `${failure.transcript}\n`);
  console.log(`${sequence}${failure.message}\nsaved as ${file}.toml and .log\n`);
}
