// `akamu ready --wait` against a server that gives a series of responses.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explanationText } from '../../core/lib/explanation.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { withHealth } from '../http/health.ts';
import type { Engine } from '../node/engine.ts';
import type { AdminServer } from './admin-client.ts';
import { pollReadiness } from './ready.ts';
import { type CommandRun, runCommand } from './testing/command.ts';

const health = (unreadyReason?: string, isDownloading = false) =>
  withHealth({ unreadyReason, isDownloading } as Engine, () => {});

/** The server is ready once it has given these responses. */
async function withServer<T>(
  responses: RequestListener[],
  run: (address: string) => Promise<T>,
): Promise<T> {
  const server = createServer((...exchange) => (responses.shift() ?? health())(...exchange));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return run(`127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() => server.close());
}

const wait = (address: string) => ready(address, '--wait');

function ready(address: string, option: string, isTerminal = false): Promise<CommandRun> {
  const file = join(tempDir(), 'akamu.toml');
  writeFileSync(file, `[admin]\nlisten_addr = "${address}"\n`);
  return runCommand(['ready', option, '--config', file], { isTerminal });
}

test('a permanent error is not retried', async () => {
  const missing = await withServer([(_, reply) => reply.writeHead(404).end()], wait);
  assert.match(missing.err, 'HTTP status 404; check [admin] listen_addr');
  const foreign = await withServer([({ socket }) => socket.end('220 mail\r\n')], wait);
  assert.match(foreign.err, 'the response is not plain HTTP');
  assert.equal([missing.code, foreign.code], [1, 1]);
});

test('it waits through a restart', async () => {
  const run = await withServer([({ socket }) => socket.destroy(), health('starting')], wait);
  assert.equal(run, { code: 0, out: 'ready\n', err: '' });
});

test('it asks for the maintenance check, and prints a warning without failing', async () => {
  allowWarnings('from /readyz');
  const warning: RequestListener = ({ url }, reply) =>
    reply.writeHead(503, { 'Akamu-Degraded': 'true' }).end(`ready\nfrom ${url}\n`);
  const run = await withServer([warning], wait);
  assert.equal(run, { code: 0, out: 'ready\n', err: 'warning: from /readyz?for=maintenance\n' });
});

test("a terminal shows the server's fix on a line of its own", async () => {
  const unreadyExplanation = { problem: 'the clock is wrong', fix: 'correct it' };
  const engine = { unreadyReason: explanationText(unreadyExplanation), unreadyExplanation };
  const page = withHealth(engine as Engine, () => {});
  const run = await withServer([page], (address) => ready(address, '--json', true));
  assert.is(run.err, 'akamu ready: error: not ready: the clock is wrong\n  fix: correct it\n');
  assert.is(JSON.parse(run.out).message, 'not ready: the clock is wrong; correct it');
});

test('with --json, a script gets the verdict on stdout, whatever the exit code', async () => {
  const run = await withServer([health('starting')], (address) => ready(address, '--json'));
  assert.equal(
    [run.code, JSON.parse(run.out)],
    [1, { ready: false, state: 'unready', message: 'not ready: starting', details: [] }],
  );
});

test('a download extends the deadline, whatever the text of the response', async () => {
  const poll = async (listenAddr: string) =>
    (await pollReadiness({ admin: { listenAddr } } as AdminServer, () => {}, 0)).state;
  assert.is(await withServer([health('40%', true)], poll), 'ready');
  assert.is(await withServer([health("downloading the cluster's data")], poll), 'unready');
});

test('a download extends the deadline only up to its own limit', async () => {
  const poll = async (listenAddr: string) =>
    (await pollReadiness({ admin: { listenAddr } } as AdminServer, () => {}, 0, 0)).state;
  assert.is(await withServer([health('40%', true)], poll), 'downloading');
});

test.run();
