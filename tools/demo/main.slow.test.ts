// Runs the demo as a user does: pastes its commands for certbot and EST, presses keys, and ends it.

import {
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { NO_CERTBOT, NO_OPENSSL, NO_PS } from '../rig/requirements.ts';
import { until } from '../rig/until.ts';

const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));
/** Only catches a hang. */
const LIMIT_MS = 120_000;
const CTRL_C = '\x03';

const execute = promisify(execFile);
const certbotTest = skipIf(test, NO_CERTBOT);
const NO_CURL = spawnSync('curl', ['--version']).status === 0 ? undefined : 'needs curl';
const estTest = skipIf(test, NO_OPENSSL ?? NO_CURL);
const psTest = skipIf(test, NO_PS);
const runs: Run[] = [];

class Run {
  readonly cwd: string;
  readonly child: ChildProcessWithoutNullStreams;
  output = '';
  #hasClosed = false;

  constructor(cwd = newCheckout(), command = process.execPath, args = [MAIN]) {
    this.cwd = cwd;
    this.child = spawn(command, args, { cwd }).on('close', () => {
      this.#hasClosed = true;
    });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on('data', (chunk) => {
        this.output += chunk;
      });
    }
    runs.push(this);
  }

  get table(): string {
    return this.output.slice(this.output.lastIndexOf('NODE '));
  }

  /** The directory of the only demo in `cwd`. */
  get directory(): string {
    return join(this.cwd, 'data', readdirSync(join(this.cwd, 'data'))[0]!);
  }

  press(keys: string): void {
    this.child.stdin.write(keys);
  }

  /** Waits for a state of each node. A number stands for ready, with that many certificates. */
  shows(...states: readonly (string | number)[]): Promise<void> {
    const rows = states.map((state) => (typeof state === 'number' ? `ready +${state} ` : state));
    const pattern = new RegExp(rows.map((row) => `  node\\d +${row}.*\n`).join(''));
    return this.until(`${states}`, () => {
      assert.not.ok(this.#hasClosed, this.output);
      return pattern.test(this.table);
    });
  }

  async pasteCommand(): Promise<void> {
    const [command] = /^ {2}\(cd .*?\)$/ms.exec(this.output)!;
    await execute('sh', ['-c', command], { cwd: '/', timeout: LIMIT_MS });
  }

  /** Returns its output, even if it fails. */
  async pasteEstCommand(): Promise<string> {
    const [command] = /^ {2}sh .*$/m.exec(this.output)!;
    const options = { cwd: '/', timeout: LIMIT_MS };
    const { stdout } = await execute('sh', ['-c', `${command} 2>&1; echo "exit $?"`], options);
    return stdout;
  }

  /** The nodes and their child processes, or those whose command line has `word`. */
  async nodePids(word = ''): Promise<readonly number[]> {
    const { stdout } = await execute('ps', ['-Aww', '-o', 'pid,args']);
    const lines = stdout
      .split('\n')
      .filter((line) => line.includes(this.cwd) && line.includes(word));
    return lines.map((line) => Number.parseInt(line, 10));
  }

  ended(): Promise<void> {
    return this.until('the end', () => this.#hasClosed);
  }

  async leavesNoProcess(): Promise<void> {
    await this.ended();
    await this.until('no process', async () => (await this.nodePids()).length === 0);
  }

  until(goal: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return until(holds, () => `waited for ${goal} after:\n${this.output}`, LIMIT_MS, 50);
  }
}

test.after.each(async () => {
  for (const run of runs.splice(0)) {
    run.child.kill();
    await run.ended();
  }
});

test('a directory that cannot be created is reported without a stack trace', async () => {
  const cwd = newCheckout();
  writeFileSync(join(cwd, 'data'), '');
  const run = new Run(cwd);
  await run.ended();
  assert.is(run.child.exitCode, 1);
  assert.match(run.output, /The demo failed: .*\n$/);
});

certbotTest('certbot renews with any two nodes killed, and after all three were', async () => {
  const run = new Run();
  await run.shows(0, 0, 0);
  const config = readFileSync(join(run.directory, 'node3/akamu.toml'), 'utf8');
  assert.match(config, /^ownership_ttl_secs = 45$/m);
  await run.pasteCommand();
  let count = 1;
  await run.shows(count, count, count);
  for (const keys of ['12', '13', '23']) {
    run.press(keys);
    await run.shows(...['1', '2', '3'].map((key) => (keys.includes(key) ? 'killed' : count)));
    await run.pasteCommand();
    count++;
    await openConsole(run);
    run.press(keys);
    await run.shows(count, count, count);
  }
  run.press('123');
  await run.shows('killed', 'killed', 'killed');
  assert.match(run.table, 'The CA is down');
  run.press('22222');
  await run.shows('killed', count, 'killed');
  await run.pasteCommand();
  assert.ok(existsSync(join(run.directory, 'certbot/archive/demo.test/cert5.pem')));
});

certbotTest('a demo works beside another, after another, and with its input closed', async () => {
  const first = new Run();
  await first.shows(0, 0, 0);
  const second = new Run(first.cwd);
  second.child.stdin.end();
  await second.shows(0, 0, 0);
  await Promise.all([first.pasteCommand(), second.pasteCommand()]);
  first.press(CTRL_C);
  await first.ended();
  const third = new Run(first.cwd);
  await third.shows(0, 0, 0);
  await third.pasteCommand();
  await second.shows(1, 1, 1);
});

estTest('a device enrolls over EST, and renews on whichever node is left', async () => {
  const run = new Run();
  await run.shows(0, 0, 0);
  assert.match(await run.pasteEstCommand(), /simpleenroll.*router\.demo\.test.*exit 0/s);
  await run.shows(1, 1, 1);
  run.press('12');
  await run.shows('killed', 'killed', 1);
  assert.match(await run.pasteEstCommand(), /simplereenroll.*exit 0/s);
  await run.shows('killed', 'killed', 2);
  run.press('3');
  await run.shows('killed', 'killed', 'killed');
  assert.match(await run.pasteEstCommand(), /No node is ready.*exit 1/s);
  run.press('3');
  await run.shows('killed', 'killed', 2);
  assert.match(await run.pasteEstCommand(), /simplereenroll.*exit 0/s);
});

psTest('nodes that exit can be restarted, and Ctrl+C meanwhile leaves no process', async () => {
  const run = new Run();
  await run.shows(0, 0, 0);
  for (const pid of await run.nodePids(' serve ')) process.kill(pid, 'SIGKILL');
  await run.shows('exited', 'exited', 'exited +see node3/akamu.log');
  run.press('1');
  await run.shows('(starting|ready)', 'exited', 'exited');
  run.press(CTRL_C);
  await run.leavesNoProcess();
  assert.is(run.child.exitCode, 0);
});

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL'] as const) {
  psTest(`${signal} during start-up leaves no process`, async () => {
    const run = new Run();
    await run.until('a node', async () => (await run.nodePids()).length > 0);
    run.child.kill(signal);
    await run.leavesNoProcess();
  });
}

psTest('SIGKILL of a running demo leaves no process', async () => {
  const run = new Run();
  await run.shows(0, 0, 0);
  run.child.kill('SIGKILL');
  await run.leavesNoProcess();
});

psTest("SIGKILL of the demo's parent leaves no process", async () => {
  const run = new Run(newCheckout(), 'sh', ['-c', '"$@" & wait', 'sh', process.execPath, MAIN]);
  await run.until('a node', async () => (await run.nodePids()).length > 0);
  run.child.kill('SIGKILL');
  await run.leavesNoProcess();
});

psTest('SIGKILL of npm leaves no process, although its shell survives', async () => {
  const npm = `sh -c 'node "$0"; exit' "$0" & wait`;
  const run = new Run(newCheckout(), 'sh', ['-c', npm, MAIN]);
  await run.until('a node', async () => (await run.nodePids()).length > 0);
  run.child.kill('SIGKILL');
  await run.leavesNoProcess();
});

function newCheckout(): string {
  const directory = join(tempDir(), "jane's checkout");
  mkdirSync(directory);
  return directory;
}

/** Logs in at the table's first link with the printed token. */
async function openConsole(run: Run): Promise<void> {
  const [link] = /http:\S+/.exec(run.table)!;
  const login = await fetch(`${link}admin/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ token: /akamu_\S+/.exec(run.output)![0] }),
  });
  assert.ok(login.ok, await login.text());
  const cookie = login.headers.get('set-cookie')!.split(';')[0]!;
  const page = await fetch(link, { headers: { cookie, accept: 'text/html' } });
  const overview = await page.text();
  assert.match(overview, 'Log out');
  assert.not.match(overview, /cluster-unmarked|config-doubtful/);
}

test.run();
