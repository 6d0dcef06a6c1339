// The program as a shell runs it: pipes that close, terminals, and the simulator behind `akamu sim`.

import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../io/testing/temp-dir.ts';

const PROGRAM = fileURLToPath(new URL('./main.js', import.meta.url));
const SIMULATOR = fileURLToPath(new URL('../sim/bundle.js', import.meta.url));

// Node.js 24 warns on stderr if both are set, and the test runner sets one of them.
delete process.env['FORCE_COLOR'];

interface ProgramRun {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function akamu(...args: string[]): ProgramRun {
  return spawnSync(process.execPath, [PROGRAM, ...args], { encoding: 'utf8' });
}

/** Runs a shell command line in which `akamu` is the program under test. */
function shell(line: string): ProgramRun {
  const start = `akamu() { '${process.execPath}' '${PROGRAM}' "$@"; }; ${line}`;
  return spawnSync('sh', ['-c', start], { encoding: 'utf8' });
}

test('a reader that closes the pipe early is not an error', () => {
  const { stdout, stderr } = shell('{ akamu --help; echo "code $?" >&2; } | head -1');
  assert.equal([stdout, stderr], ['Usage: akamu COMMAND [OPTIONS]\n', 'code 0\n']);
});

test('watching the status ends when the output pipe closes', async () => {
  const directory = tempDir();
  const status = { node: 'a', url: 'b', ready: true, members: [], strangers: [], removed: [] };
  const server = createServer((_, reply) => void reply.end(JSON.stringify(status)));
  try {
    const socket = join(directory, 'admin.sock');
    await new Promise<void>((resolve) => server.listen(socket, resolve));
    const file = join(directory, 'akamu.toml');
    writeFileSync(file, `[admin]\nlisten_addr = "unix:${socket}"\n`);
    const child = spawn(process.execPath, [PROGRAM, 'cluster', 'status', '--watch', '-c', file]);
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

test.run();
