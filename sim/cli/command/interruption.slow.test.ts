import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';

const SHOW_PROGRESS = 'data:text/javascript,process.stderr.isTTY=true';
const SWARM = '--seeds 1000000 --workload acme --focus 0 --nodes 2 --clients 1 --safety-secs 2';
const NO_FAILURE = /verdict: interrupted, no failure so far $/;
const cwd = tempDir();

/** Sends the signal once the output or the progress line matches `at`. */
async function interrupt(
  args: string,
  at: RegExp,
  { signal = 'SIGINT', program = '../main.ts', closesPipe = false } = {},
) {
  const child = spawn(
    process.execPath,
    ['--import', SHOW_PROGRESS, join(import.meta.dirname, program), ...args.split(' ')],
    { cwd, env: { ...process.env, TERM: 'xterm' }, timeout: 240_000, killSignal: 'SIGKILL' },
  );
  const texts = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].on('data', (chunk) => {
      texts[name] = (texts[name] + chunk).replace(/[\s\\]+/g, ' ');
      if (child.killed || !at.test(texts[name])) return;
      if (closesPipe) child.stdout.destroy();
      child.kill(signal as NodeJS.Signals);
    });
  }
  const [code] = await once(child, 'close');
  return { code, ...texts };
}

test('an interrupted swarm reports its failures, and the command for the other seeds', async () => {
  const args = `${SWARM} --from 5 --liveness-secs 1 --delay-us 9000000 --permanent-fault 0`;
  const { code, stdout } = await interrupt(args, / 1 failed/);
  assert.is(code, 4);
  assert.match(stdout, /Failure .* Replay .* verdict: interrupted, \d+ failed so far $/);
  const [, passed, failed] = /Seeds (\d+) passed, (\d+) failed/.exec(stdout)!;
  const [, command] = /Continue npm run sim -- (.*) verdict/.exec(stdout)!;
  const next = await interrupt(command!, /Options/);
  assert.match(next.stdout, `seeds ${5 + Number(passed) + Number(failed)} to 1000004`);
  assert.match(next.stdout, /Options .*? Seeds/.exec(stdout)![0]);
});

test('the report goes to stderr if the signal has also ended the reader of a pipe', async () => {
  const { code, stderr } = await interrupt(`${SWARM} --jobs 2`, /0 failed/, { closesPipe: true });
  assert.is(code, 130);
  assert.match(stderr, /Seeds [1-9]\d* passed .* Continue .* --jobs 2 verdict: interrupted/);
});

for (const args of [
  '--seeds 1 --nodes 5 --safety-secs 86400',
  '--hunt --jobs 1 --from 1',
  '--mutants',
  '--mutants --shrink',
  '--exhaustive',
]) {
  test(`SIGTERM abandons the work of ${args}, which does not pass`, async () => {
    const { code, stdout } = await interrupt(args, /./, { signal: 'SIGTERM' });
    assert.is(code, 143);
    assert.match(stdout, NO_FAILURE);
    assert.not.match(stdout, /all caught|caught nothing/);
  });
}

test('an interrupted scenario is neither judged nor rewritten', async () => {
  const long = `why = "w"\nexpect = "pass"\noptions = { nodes = 5, safetySecs = 86400 }
[golden]\nkinds = ["start"]\nlines = ""\n`;
  mkdirSync(join(cwd, 'scenarios'));
  writeFileSync(join(cwd, 'scenarios/invalid.toml'), '');
  writeFileSync(join(cwd, 'scenarios/long.toml'), long);
  const program = '../scenarios/main.ts';
  const alone = await interrupt('long', /0\/1/, { program });
  assert.is(alone.code, 130);
  assert.match(alone.stdout, NO_FAILURE);
  const { code, stdout } = await interrupt('--rewrite', /1\/2/, { program });
  assert.is(code, 1);
  assert.match(stdout, /0 of 2 as expected verdict: interrupted, 1 failed so far $/);
  assert.is(readFileSync(join(cwd, 'scenarios/long.toml'), 'utf8'), long);
});

test.run();
