import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { judge } from '../../scenario/run.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { ROOT } from '../revision.ts';
import { setupOf } from '../setup.ts';

const FAILING =
  '--seed 1 --workload acme --focus 0 --nodes 2 --clients 1 --safety-secs 4 --liveness-secs 1 ' +
  '--delay-us 900000 --permanent-fault 0 --shrink';
/** Ends a simulator that ignores its signal. It counts CPU time, which a busy machine does not stretch. */
const WITH_CPU_LIMIT = ['-c', 'ulimit -t 120; exec "$0" "$@"'];
const folder = tempDir();

/** Runs the simulator, and sends it the signal at the first progress line that matches `at`. */
function interrupted(args: string, at: string, signal = 'SIGINT') {
  const hook = new URL('../testing/interrupt.ts', import.meta.url).href;
  const main = join(import.meta.dirname, '../main.ts');
  // A broken copy of the core must not count toward coverage.
  const env = {
    ...process.env,
    INTERRUPT_AT: at,
    INTERRUPT_WITH: signal,
    TMPDIR: folder,
    NODE_V8_COVERAGE: '',
  };
  const { status, stdout, stderr } = spawnSync(
    'sh',
    [...WITH_CPU_LIMIT, process.execPath, '--import', hook, main, ...args.split(' ')],
    { cwd: folder, encoding: 'utf8', env },
  );
  return { status, stdout, stderr, flat: stdout.replace(/[\s\\]+/g, ' ') };
}

function assertFailsAsExpected(text: string): void {
  const scenario = readScenario(text, 'x.toml');
  assert.is(scenario.expectation.kind, 'violates');
  assert.is(judge(scenario, setupOf(scenario.plan)).problem, undefined);
}

test('Ctrl-C ends the first run at once, and saves nothing', () => {
  writeFileSync(
    join(folder, 'long.toml'),
    'why = "w"\nexpect = "pass"\noptions = { nodes = 5, gossipIntervalMs = 500, safetySecs = 86400 }',
  );
  const args = '--replay long.toml --shrink --out none.toml';
  const { status, flat, stderr } = interrupted(args, 'first run: faults');
  assert.equal([status, stderr], [130, '']);
  assert.match(flat, 'nothing: interrupted before the run had failed');
  assert.not(existsSync(join(folder, 'none.toml')));
});

test('an interrupted shrink saves its best result, and its printed command continues it', () => {
  const { status, flat, stderr } = interrupted(`${FAILING} --out best.toml`, 'run 8 of');
  assert.equal([status, stderr], [130, '']);
  const [, before, after] = /(\d+) events became (\d+) .* in 8 runs: .*; unfinished/.exec(flat)!;
  assert.ok(Number(after) < Number(before));
  assertFailsAsExpected(readFileSync(join(folder, 'best.toml'), 'utf8'));
  const next = interrupted(/Continue npm run sim -- (.*) $/.exec(flat)![1]!, 'run 2 of', 'SIGTERM');
  assert.is(next.status, 143);
  assert.match(next.flat, `Shrunk ${after} events became`);
});

test('without --out, an interrupted shrink prints its best result', () => {
  const { status, stdout, flat } = interrupted(FAILING, 'run 1 of');
  assert.is(status, 130);
  assertFailsAsExpected(/^why = .*(?=^Violated)/ms.exec(stdout)![0]);
  assert.match(flat, 'Continue save the scenario above as failure.toml');
});

test('an interrupted --keep saves only a run that shows the bug, and deletes its broken build', () => {
  const kept = readFileSync(
    join(ROOT, 'scenarios/bugs/the-logs-ca-counts-as-retired.toml'),
    'utf8',
  );
  const file = join(folder, 'bug.toml');
  writeFileSync(file, `# A comment.\n${kept}`);
  const early = interrupted('--keep bug.toml', 'same decisions');
  assert.equal([early.status, readFileSync(file, 'utf8')], [130, `# A comment.\n${kept}`]);
  assert.match(early.flat, 'Not kept interrupted');
  const late = interrupted('--keep bug.toml --shrink', 'run 2 of');
  assert.is(late.status, 130);
  assert.match(late.flat, /unfinished.* saved to bug.toml .* Continue .* --keep bug.toml --shrink/);
  assert.equal(readScenario(readFileSync(file, 'utf8'), file).undo, readScenario(kept, file).undo);
  assert.not(readdirSync(folder).some((name) => name.startsWith('akamu-undo-')));
});

test('a shrink that is left alone exits with the code of its verdict, or of a usage error', () => {
  const options = 'nodes = 1, clients = 1, safetySecs = 1, livenessSecs = 1, delayUs = 900000';
  writeFileSync(join(folder, 'tiny.toml'), `why = "w"\nexpect = "pass"\noptions = { ${options} }`);
  const done = interrupted('--replay tiny.toml --shrink', 'never');
  assert.is(done.status, 4);
  assert.not.match(done.flat, /unfinished|Continue/);
  const refused = interrupted(`${FAILING} --out tiny.toml`, 'never');
  assert.is(refused.status, 1);
  assert.match(refused.stderr, /^npm run sim: error: tiny.toml already exists/m);
});

test.run();
