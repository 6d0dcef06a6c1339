// `--jobs` changes only the run time, not the output or the exit codes.

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Worker } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Explanation } from '../../../core/lib/explanation.ts';
import { SMALL_WORLDS } from '../../exhaustive/table.ts';
import { MUTANTS } from '../../mutants/all.ts';
import { readArguments } from '../command/arguments.ts';
import { trySeed } from '../swarm/seed.ts';
import { inOrder } from './jobs.ts';
import type { Task, Work, WorkResult } from './tasks.ts';

const PROGRAM = fileURLToPath(new URL('../main.ts', import.meta.url));
const SMALL = ['--nodes', '2', '--clients', '2', '--safety-secs', '10'];

interface Printed {
  readonly code: number | null;
  readonly lines: readonly string[];
}

/** Without the time that it took, or the revision, for which git can time out on a busy machine. */
function simulate(...args: string[]): Printed {
  const { status, stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...args], {
    encoding: 'utf8',
  });
  assert.is(stderr, '');
  const lines = stdout
    .replace(/, (commit|version) \S+/, '')
    .split('\n')
    .filter((line) => !/ in \d+\.\d s(:|$)/.test(line));
  return { code: status, lines };
}

/** What both a single thread and several print. */
function alike(...args: string[]): Printed {
  const alone = simulate(...args);
  assert.equal(simulate(...args, '--jobs', '3'), alone);
  return alone;
}

async function all<K extends keyof Work>(
  jobs: number,
  kind: K,
  tasks: readonly Task<K>[],
): Promise<readonly WorkResult<K>[]> {
  const outcomes: WorkResult<K>[] = [];
  for await (const [outcome] of inOrder(jobs, kind, tasks)) outcomes.push(outcome);
  return outcomes;
}

test('seeds give the same output on several threads as sequentially', () => {
  const { code, lines } = alike('--seeds', '4', '--from', '3', '--check', '--verbose', ...SMALL);
  assert.is(code, 0);
  assert.ok(lines.includes('Seeds     4 passed'));
  assert.match(lines.join('\n'), /^ +\d+ +\d+ {2}judged by durability$/m);
});

test('a seed that fails on a thread is reported with the command that repeats it', () => {
  const hasty = [...SMALL, '--liveness-secs', '1', '--permanent-fault', '0'];
  const { code, lines } = alike('--seeds', '3', ...hasty);
  const overrides = { nodes: 2, clients: 2, safetySecs: 10, livenessSecs: 1 };
  assert.is(code, trySeed({ seed: 1, overrides, isChecked: false }).code);
  assert.is.not(code, 0);
  assert.match(
    lines.join('\n'),
    /^Failure .*^Violated .*^Replay +npm run sim -- --seed 1 --nodes 2/ms,
  );
  assert.match(lines.at(-2)!, /^verdict: [1-3] failed$/);
  assert.ok(lines.length <= 24 && lines.every((line) => line.length <= 80), 'it fits one screen');
});

test('mutants and exhaustive searches give the same results on several threads', async () => {
  const defects = MUTANTS.slice(0, 1).map(({ name }) => ({ name, ranges: [1], maxSeeds: 1 }));
  assert.equal(await all(2, 'defect', defects), await all(1, 'defect', defects));
  const worlds = SMALL_WORLDS.slice(0, 3).map(({ name }) => ({ name, maxStates: 200 }));
  const explored = await all(1, 'smallWorld', worlds);
  assert.is(explored.length, worlds.length);
  assert.equal(await all(2, 'smallWorld', worlds), explored);
});

test('an error on a thread is thrown in result order', async () => {
  const known = { name: SMALL_WORLDS[0]!.name, maxStates: 2000 };
  const tasks = [known, { name: 'unknown', maxStates: 1 }, known];
  const outcomes = inOrder(2, 'smallWorld', tasks);
  assert.is((await outcomes.next()).value?.[0].broken, undefined);
  const error = await outcomes.next().then(
    () => undefined,
    (reason: Error) => reason,
  );
  assert.instance(error, TypeError);
});

test('an interrupt keeps the results that were waiting behind an unfinished task', async () => {
  const tasks = [86_400, 1, 86_400].map((safetySecs) => {
    return { seed: 1, overrides: { nodes: 2, clients: 1, safetySecs }, isChecked: false };
  });
  const controller = new AbortController();
  const abortAfterResult = (thread: Worker) =>
    thread.on('message', () => setImmediate(() => controller.abort()));
  process.on('worker', abortAfterResult);
  const finished: number[] = [];
  for await (const [, index] of inOrder(2, 'seed', tasks, controller.signal)) finished.push(index);
  process.off('worker', abortAfterResult);
  assert.equal(finished, [1]);
});

test('an invalid thread count is rejected', () => {
  for (const jobs of ['0', '257', '1.5', 'all', '']) {
    const error = readArguments(['--seeds', '1', '--jobs', jobs]);
    assert.match(
      (error as Explanation).problem,
      /^--jobs must be (a whole number|from 1 to 256), not /,
    );
  }
});

test.run();
