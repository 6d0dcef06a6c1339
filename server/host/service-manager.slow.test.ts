// The server as systemd runs it. A stand-in for `systemd-notify` records its arguments.

import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../tools/rig/akamu-process.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { createCasIn } from '../cli/testing/node-directory.ts';

const CONFIG = `listen_addr = "127.0.0.1:0"\nbase_url = "http://localhost"
[tls]\nenabled = false\n[admin]\nlisten_addr = "127.0.0.1:0"\n`;

const test = suite<{ directory: string; child: ChildProcess | undefined }>('service manager');

test.before.each((context) => {
  context.directory = tempDir();
});
test.after.each(async ({ child }) => {
  if (child?.exitCode === null && child.signalCode === null) {
    const exited = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await exited;
  }
});

/** Starts a server; `log` is what it has written so far. */
function start(
  directory: string,
  config: string,
  environment: NodeJS.ProcessEnv = {},
): { child: ChildProcess; log: () => string; exit: Promise<unknown> } {
  writeFileSync(join(directory, 'akamu.toml'), config);
  createCasIn(directory);
  const child = spawn(process.execPath, [ENTRY_POINT, 'serve'], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, ...environment },
  });
  let text = '';
  child.stderr!.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  const exit = new Promise((resolve) => {
    child.once('close', (code, signal) => resolve(signal ?? code));
  });
  return { child, log: () => text, exit };
}

test('systemd is notified of startup, liveness, reload and shutdown, in that order', async (context) => {
  const { directory } = context;
  const [outputFile, stand] = [join(directory, 'told'), join(directory, 'systemd-notify')];
  writeFileSync(stand, `#!/bin/sh\necho "$@" >> '${outputFile}'\n`, { mode: 0o755 });
  const { child, log, exit } = start(directory, CONFIG, {
    PATH: `${directory}:${process.env['PATH']}`,
    NOTIFY_SOCKET: '/run/systemd/notify',
    WATCHDOG_USEC: '200000',
    WATCHDOG_PID: '',
  });
  context.child = child;
  const received = (): string => (existsSync(outputFile) ? readFileSync(outputFile, 'utf8') : '');
  await until(() => received().includes('WATCHDOG=1\nWATCHDOG=1\n'), log);
  child.kill('SIGHUP');
  await until(() => /RELOADING=1 MONOTONIC_USEC=\d+\n[\s\S]*READY=1\n/.test(received()), log);
  child.kill('SIGTERM');
  assert.is(await exit, 0);
  assert.match(received(), /^READY=1\nWATCHDOG=1\n[\s\S]*READY=1\n[\s\S]*STOPPING=1\n$/);
});

test('a server that waits for its database is stopped by a signal, even as PID 1', async (context) => {
  const { directory } = context;
  const port = await freeStablePort();
  const config = `${CONFIG}[database]\nurl = "postgres://akamu@127.0.0.1:${port}/akamu"\n`;
  const { child, log, exit } = start(directory, config);
  context.child = child;
  await until(() => log().includes('waiting for the database'), log);
  child.kill('SIGHUP');
  child.kill('SIGTERM');
  // Without a handler the signal would kill the process, and PID 1 would not receive it at all.
  assert.is(await exit, 0);
  assert.match(log(), /INFO node: stopping signal="SIGTERM"\n$/);
});

test.run();
