// The program as a shell runs it: pipes that close, terminals, and the simulator behind `akamu sim`.

import { spawn, spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../core/testing/skip.ts';
import { tempDir } from '../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../tools/rig/akamu-process.ts';
import { NODE_A } from './features/cluster/testing/status.ts';

const SIMULATOR = fileURLToPath(new URL('../dist/sim/cli-main.js', import.meta.url));

// Node.js warns on stderr if both are set, and the test runner sets one of them.
delete process.env['FORCE_COLOR'];

interface ProgramRun {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function akamu(...args: string[]): ProgramRun {
  return spawnSync(process.execPath, [ENTRY_POINT, ...args], { encoding: 'utf8' });
}

/** Runs a shell command line in which `akamu` is the program under test. */
function shell(line: string): ProgramRun {
  const start = `akamu() { '${process.execPath}' '${ENTRY_POINT}' "$@"; }; ${line}`;
  return spawnSync('sh', ['-c', start], { encoding: 'utf8' });
}

test('a reader that closes the pipe early is not an error', () => {
  const { stdout, stderr } = shell('{ akamu --help; echo "code $?" >&2; } | head -1');
  assert.equal([stdout, stderr], ['Usage: akamu [options] <command>\n', 'code 0\n']);
});

test('watching the status ends when the output pipe closes', async () => {
  const directory = tempDir();
  const server = createServer((_, reply) => void reply.end(JSON.stringify(NODE_A)));
  try {
    const socket = join(directory, 'admin.sock');
    await new Promise<void>((resolve) => server.listen(socket, resolve));
    const file = join(directory, 'akamu.toml');
    writeFileSync(file, `[admin]\nlisten_addr = "unix:${socket}"\n`);
    const child = spawn(process.execPath, [
      ENTRY_POINT,
      'cluster',
      'status',
      '--watch',
      '-c',
      file,
    ]);
    const exited = new Promise((resolve) => child.once('exit', resolve));
    child.stdout.once('data', () => child.stdout.destroy());
    assert.is(await text(child.stderr), '');
    assert.is(await exited, 0);
  } finally {
    server.close();
  }
});

test('akamu sim is the simulator, with its options and exit codes', () => {
  const args = ['--seed', '42', '--nodes', '2', '--safety-secs', '5', '--plan'];
  const own = akamu('sim', ...args);
  assert.equal([own.status, own.stderr], [0, '']);
  assert.match(own.stdout, /^seed=42 nodes=2 /);
  // c8 would report nearly every line of the bundle as covered.
  const options = { encoding: 'utf8', env: { ...process.env, NODE_V8_COVERAGE: '' } } as const;
  assert.is(own.stdout, spawnSync(process.execPath, [SIMULATOR, ...args], options).stdout);
  const wrong = akamu('sim', '--sed', '42');
  assert.equal([wrong.status, wrong.stdout], [1, '']);
  assert.is(
    wrong.stderr,
    'Help:  akamu sim --help\n\nakamu sim: error: unknown option --sed; did you mean --seed?\n',
  );
});

test('the help of the simulator fits two screens, and --help-all has the rest', () => {
  const { status, stdout } = akamu('sim', '--help');
  assert.is(status, 0);
  assert.match(stdout, /--replay FILE.*--help-all/s);
  assert.ok(stdout.split('\n').length <= 48);
  assert.match(akamu('sim', '--help-all').stdout, '--exhaustive');
  assert.equal(
    stdout.split('\n').filter((line) => line.length > 80),
    [],
  );
});

/** Runs `akamu serve` in a new directory, after `script`. `wrapper` is the command that starts it. */
function serveAfter(script: string, config: string, wrapper: readonly string[] = []) {
  const cwd = tempDir();
  writeFileSync(join(cwd, 'before.cjs'), script);
  writeFileSync(join(cwd, 'akamu.toml'), config);
  const [program, ...args] = [
    ...wrapper,
    process.execPath,
    '-r',
    './before.cjs',
    ENTRY_POINT,
    'serve',
  ];
  const options = { cwd, encoding: 'utf8', timeout: 20_000, killSignal: 'SIGKILL' } as const;
  return { ...spawnSync(program!, args, options), files: readdirSync(cwd).sort() };
}

test('a start without a native module that it needs fails before it creates anything', () => {
  const script = `const { prototype } = require('node:module');
    const load = prototype.require;
    prototype.require = function (name) { return load.call(this, name.replace(/^koffi$/, 'absent')); };`;
  const key = 'pkcs11:token=ca;object=key?module-path=/lib/module.so';
  const { status, stderr, files } = serveAfter(script, `[ca]\nkey_file = "${key}"`);
  assert.equal([status, files], [1, ['akamu.toml', 'before.cjs']]);
  assert.match(stderr, /native module koffi.*pack Akamu on a host/);
  assert.not.match(stderr, 'stack');
});

const AS_PID_1 = ['unshare', '--net', '--pid', '--kill-child'];
const canBePid1 = spawnSync('unshare', [...AS_PID_1.slice(1), 'true']).status === 0;
const pid1Test = skipIf(test, canBePid1 ? undefined : 'needs a PID namespace');

pid1Test('as PID 1, a stop signal that comes before the program has loaded ends it', () => {
  for (const [signal, code] of Object.entries({ SIGTERM: 143, SIGINT: 130 })) {
    const kill = `process.kill(1, '${signal}')`;
    const onceHandled = `process.on('newListener', function watch(name) {
      if (name === 'SIGINT') process.off('newListener', watch).nextTick(() => ${kill});
    });`;
    const early = serveAfter(kill, '', AS_PID_1);
    assert.equal([early.status, early.stderr], [code, '']);
    // By the time Node.js dispatches this one, the server may have its own handler.
    const { status, stderr } = serveAfter(onceHandled, '', AS_PID_1);
    assert.is(status, stderr.includes(`stopping signal="${signal}"`) ? 0 : code, stderr);
  }
});

pid1Test('as PID 1, a command that gets no signal runs to its end', () => {
  const args = [...AS_PID_1.slice(1), process.execPath, ENTRY_POINT, '--version'];
  const { status, stdout } = spawnSync('unshare', args, { encoding: 'utf8' });
  assert.is(status, 0);
  assert.match(stdout, /^akamu \d/);
});

test.run();
