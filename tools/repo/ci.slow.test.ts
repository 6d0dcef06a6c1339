// Runs the scripts of .ci on made-up stages: which stages are chosen, and which run a second time.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import type { Counts } from '../rig/verdict.ts';
import { ROOT } from './testing/sources.ts';

const HAS_TOOLS = '((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] >= 501)) && tail --version';
const ciTest = skipIf(
  test,
  spawnSync('bash', ['-c', HAS_TOOLS]).status === 0 ? undefined : 'needs Bash 5.1 and GNU tools',
);

const PASSES = concluding({ passed: 3, failed: 0, skipped: 0 });
const TIMES_OUT = `echo 'FAILED: too slow'; ${concluding({ passed: 2, failed: 1, skipped: 0, transient: 1 })}`;

/** A shell command that ends as a test program does. */
function concluding(counts: Counts): string {
  const module = import.meta.resolve('../rig/verdict.ts');
  return `node -e 'import("${module}").then((m) => m.conclude(${JSON.stringify(counts)}))'`;
}

function firstThen(first: string, second: string): string {
  return `if mkdir tried 2>/dev/null; then ${first}; else ${second}; fi`;
}

function runStages(rows: readonly string[], ...words: string[]) {
  const work = tempDir();
  const script = `set -uo pipefail; source .ci/lib/runner.sh
    stages=$(choose "$@") || exit 2; perform_all "$stages"; conclude`;
  const { status, stdout, stderr } = spawnSync(
    'bash',
    ['-c', script, '-', rows.join('\n'), ...words],
    {
      cwd: ROOT,
      env: { ...process.env, work, root: work, clone: work, covered: '' },
      encoding: 'utf8',
    },
  );
  const started = [...stdout.matchAll(/^== ([\w-]+): /gm)].map(([, name]) => name);
  return { status, stdout, stderr, started };
}

ciTest('a tier or a name chooses stages, and those that they need', () => {
  const rows = [
    'both build - alone true',
    'full tools - alone true',
    'main few build alone true',
    'full many build,tools alone true',
  ];
  assert.equal(runStages(rows, 'main').started, ['build', 'few']);
  assert.equal(runStages(rows, 'full').started, ['build', 'tools', 'many']);
  assert.equal(runStages(rows, 'tools').started, ['tools']);
  assert.equal(runStages(rows, 'many').started, ['build', 'tools', 'many']);
  const { status, stderr, started } = runStages(rows, 'few', 'typo');
  assert.equal([status, started], [2, []]);
  assert.match(stderr, 'there is no tier or stage "typo"; use any of: main full build tools few');
});

ciTest('a stage that only timed out runs again, alone, and the summary names it', () => {
  const other = 'until [ -e "$work/slow.first.log" ]; do sleep 0.1; done; touch done';
  const { status, stdout, started } = runStages(
    [
      `both slow - front ${firstThen(TIMES_OUT, `test -e done && ${PASSES}`)}`,
      `both other - spare timeout 60 bash -c '${other}'`,
    ],
    'main',
  );
  assert.equal([status, started], [0, ['slow', 'other', 'slow']], stdout);
  assert.match(stdout, '== why slow ran twice\nFAILED: too slow\n');
  assert.match(stdout, /^-- other +passed in \d+ s \(\d+ s of CPU\)$/m);
  assert.match(stdout, /\nran a second time, alone: slow\n.*\n5 passed, 0 failed, 0 skipped\n$/);
});

ciTest('a stage that times out twice fails', () => {
  const { status, stdout, started } = runStages([`both slow - front ${TIMES_OUT}`], 'main');
  assert.equal([status, started], [1, ['slow', 'slow']]);
  assert.match(stdout, /\n2 passed, 2 failed, 0 skipped\n$/);
});

ciTest('no other failure is retried, even beside a timeout', () => {
  for (const failure of [
    'exit 1',
    concluding({ passed: 2, failed: 1, skipped: 0 }),
    concluding({ passed: 2, failed: 2, skipped: 0, transient: 1 }),
    concluding({ passed: 2, failed: 1, skipped: 1, transient: 1 }),
    `${TIMES_OUT}; ${concluding({ passed: 2, failed: 1, skipped: 0 })}`,
    `${TIMES_OUT}; exit 134`,
  ]) {
    const row = `both data - front ${firstThen(failure, PASSES)}`;
    const { status, started } = runStages([row], 'main');
    assert.equal([status, started], [1, ['data']], failure);
  }
});

test('the page on CI names every stage that is only in the full tier', () => {
  const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
  const names = [...read('.ci/run').matchAll(/^full (\S+) /gm)].map(([, name]) => name);
  const page = read('docs/internals/topics/ci.md');
  assert.ok(names.length > 0);
  assert.equal(
    names.filter((name) => !page.includes(`\`${name}\``)),
    [],
  );
});

test.run();
