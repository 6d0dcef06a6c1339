import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readOptions } from '../options.ts';
import { scoreTests } from './score.ts';

const SITES = ['io/a/one.ts', 'io/a/two.ts', 'io/b/three.ts'].map((file) => {
  return { file, line: 1, mutation: 'drop', code: 'f();' } as const;
});

interface FakeTest {
  readonly reaches: readonly number[];
  /** `run` counts this file's runs, from 0. */
  readonly fails?: (mutants: readonly number[], run: number) => boolean;
}

/** Returns the report, and each run as its file followed by its mutants. */
async function score(tests: Record<string, FakeTest>, paths: string[] = [], ...args: string[]) {
  const runs: string[] = [];
  const lines: string[] = [];
  const runner = async (file: string, mutants: readonly number[]) => {
    const { reaches, fails } = tests[file]!;
    const run = runs.filter((each) => each.startsWith(file)).length;
    runs.push([file, ...mutants].join(' '));
    return { failure: fails?.(mutants, run) ? 'no' : undefined, reached: new Set(reaches), ms: 1 };
  };
  const copy = { sites: SITES, testFiles: Object.keys(tests) };
  const output = { print: (line: string) => void lines.push(line), progress: () => {} };
  await scoreTests(copy, [runner], { ...readOptions(args), paths }, output);
  return { runs, report: lines.join('\n') };
}

test('a file runs only with the mutants that it reaches and that are still alive', async () => {
  const { runs, report } = await score({
    'io/c/far.test.ts': { reaches: [0, 1] },
    'io/a/near.test.ts': { reaches: [] },
    'io/a/one.test.ts': { reaches: [0, 1], fails: (mutants) => mutants.includes(0) },
  });
  assert.equal(runs, [
    ...['', ' 0', '', ' 0', ' 1'].map((mutants) => `io/a/one.test.ts${mutants}`),
    'io/a/near.test.ts',
    'io/c/far.test.ts',
    'io/c/far.test.ts 1',
  ]);
  assert.match(report, 'Reached, but passed:\nio/a/two.ts:1 drop');
  assert.match(report, 'Never reached:\nio/b/three.ts:1 drop');
  assert.match(report, /^total +3 +1 +1 +1 +33%$/m);
});

test('a failure catches nothing unless it repeats, and the file passes without mutants', async () => {
  const { report } = await score({
    'io/flaky.test.ts': { reaches: [0], fails: (_, run) => run === 1 },
    'io/outage.test.ts': { reaches: [0], fails: (_, run) => run > 0 },
    'io/broken.test.ts': { reaches: [1], fails: () => true },
  });
  assert.match(report, 'Left out  io/broken.test.ts, without mutants: no');
  assert.match(report, /^total +3 +0 +1 +2 +0%$/m);
});

test('it stops when all are caught, unless it has to list what no test reaches', async () => {
  const tests = {
    'io/c/far.test.ts': { reaches: [] },
    'io/a/one.test.ts': { reaches: [0], fails: (mutants: readonly number[]) => mutants.length > 0 },
  };
  const early = await score(tests, ['io/a/one.ts:1']);
  assert.not.ok(early.runs.includes('io/c/far.test.ts'));
  assert.not.match(early.report, 'never reached');
  const { report } = await score(tests, ['io/a'], '--unreached', '--mutants', '0');
  assert.is(report, 'Sites     2; 1 never reached (50%)\nio/a/two.ts:1 drop f();\n');
});

test('options that would score the wrong thing are refused', () => {
  assert.throws(() => readOptions(['core/lease', 'io']), /in another/);
  assert.throws(() => readOptions(['io/stores']), /io\/stores does not exist/);
  assert.throws(() => readOptions(['io', '--mutants', '0']), /needs --unreached/);
  assert.throws(() => readOptions(['server', '--seeds', '7']), /--seed picks the sample/);
});

test('a path can be spelled in any way', () => {
  const spellings = ['./io/store/', 'io//store', resolve('io/store'), './io/log.ts:7'];
  assert.equal(readOptions(spellings).paths, ['io/store', 'io/store', 'io/store', 'io/log.ts:7']);
});

test.run();
