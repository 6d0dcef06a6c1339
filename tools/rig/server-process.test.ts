// Which failures of a server process are transient, and which exits are its own.

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { ServerProcess } from './server-process.ts';
import { TransientError } from './verdict.ts';

const KEEPS_RUNNING = 'sleep 600';

test('a process that exits while it starts has ended by itself, which is not transient', async () => {
  await withProcess('false', async (server) => {
    await assertFails(server.untilReady(), Error);
    assert.ok(server.hasEndedByItself);
    server.launch();
    assert.ok(server.hasEndedByItself, 'a restart must not hide the exit');
  });
});

test('a slow first start is transient, but no other wait is', async () => {
  await withProcess(KEEPS_RUNNING, async (server) => {
    await assertFails(server.untilReady(1), TransientError);
    await assertFails(
      server.until('converge', () => false, 1),
      Error,
    );
    await server.kill();
    assert.not(server.hasEndedByItself);
  });
});

test('a process that was ready once and does not recover is not a slow start', async () => {
  await withProcess(KEEPS_RUNNING, async (server, readiness) => {
    readiness.status = 200;
    await server.untilReady();
    readiness.status = 503;
    await assertFails(server.untilReady(1), Error);
    await server.kill();
    server.launch();
    await assertFails(server.untilReady(1), Error);
  });
});

async function assertFails(action: Promise<void>, type: typeof TransientError): Promise<void> {
  assert.is(await action.catch((error: Error) => error.constructor), type);
}

/** Launches a command. This process responds at its readiness URL. */
async function withProcess(
  line: string,
  use: (server: ServerProcess, readiness: { status: number }) => Promise<void>,
): Promise<void> {
  const readiness = { status: 503 };
  const http = createServer((_, response) => {
    response.writeHead(readiness.status, { 'content-length': 0 }).end();
  });
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  const cwd = tempDir();
  const server = new ServerProcess({
    name: 'server',
    command: 'sh',
    args: ['-c', `exec ${line}`],
    cwd,
    logFile: join(cwd, 'log'),
    readyUrl: `http://127.0.0.1:${(http.address() as AddressInfo).port}/readyz`,
  });
  try {
    server.launch();
    await use(server, readiness);
  } finally {
    await server.kill();
    http.close();
  }
}

test.run();
