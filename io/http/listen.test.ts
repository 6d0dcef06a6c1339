// The contract of listening and draining, on real sockets in a temporary directory.

import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runs } from '../../core/testing/property-runs.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import { withEntryCount } from '../testing/budget.ts';
import { SILENT_LOG } from '../testing/logs.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { allowWarnings } from '../testing/warnings.ts';
import { watchConnectionLimits } from './connection-limit.ts';
import { closeIdle, drain, listen } from './listen.ts';

allowWarnings('connection limit reached');

/** Long enough not to be confused with a busy machine. */
const GRACE_MS = 120_000;

async function refusal(server: Server, text: string): Promise<string> {
  try {
    await listen(server, text, 'listen_addr');
  } catch (error) {
    return (error as Error).message;
  }
  await drain(server, GRACE_MS);
  return '';
}

test('a file that is not a socket is neither replaced nor removed', async () => {
  const path = join(tempDir(), 'akamu.db');
  writeFileSync(path, 'precious');
  assert.match(await refusal(createServer(), `unix:${path}`), /not a socket/);
  assert.is(readFileSync(path, 'utf8'), 'precious');
});

test('a socket that is in use is not taken over', async () => {
  const path = join(tempDir(), 'akamu.sock');
  const first = createServer();
  await listen(first, `unix:${path}`, 'listen_addr');
  assert.match(
    await refusal(createServer(), `unix:${path}`),
    /another process is using this address/,
  );
  assert.ok(existsSync(path));
  await drain(first, GRACE_MS);
});

test('an address that the host has lost points to the steps for moving a node', async () => {
  // No interface has an address of the reserved range 240.0.0.0/4.
  assert.match(await refusal(createServer(), '240.0.0.2:8082'), /not assigned.*node's address/);
});

test('a Unix socket is accessible only to its owner and group', async () => {
  const path = join(tempDir(), 'akamu.sock');
  const server = createServer();
  await listen(server, `unix:${path}`, 'listen_addr');
  assert.is(statSync(path).mode & 0o777, 0o660);
  await drain(server, GRACE_MS);
});

test('draining finishes requests in flight, then closes the connection immediately', async () => {
  const server = createServer((_, reply) => {
    setTimeout(() => reply.end('done'), 100);
  });
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
  let answers = '';
  socket.on('data', (chunk: Buffer) => {
    answers += chunk.toString();
  });
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await new Promise((resolve) => {
    server.once('request', resolve);
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  });
  const startedMs = performance.now();
  await drain(server, GRACE_MS);
  await closed;
  assert.match(answers, /done/);
  assert.ok(performance.now() - startedMs < GRACE_MS / 2, 'it did not wait for the grace to end');
});

test('a client that keeps sending requests while the server drains is told to close', async () => {
  const server = createServer((_, reply) => {
    setTimeout(() => reply.end('done'), 50);
  });
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
  const request = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';
  let answers = '';
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    answers += chunk.toString();
    if (/done$/.test(answers)) socket.write(request);
  });
  const closed = new Promise((resolve) => socket.once('close', resolve));
  const first = new Promise((resolve) => server.once('request', resolve));
  socket.write(request);
  await first;
  const startedMs = performance.now();
  await drain(server, GRACE_MS);
  await closed;
  assert.match(answers, /Connection: close/);
  assert.ok(performance.now() - startedMs < GRACE_MS / 2, 'it did not wait for the grace to end');
});

test('only an open request extends the grace period, not a silent connection', async () => {
  const server = createServer((_, reply) => {
    setTimeout(() => reply.end('done'), 200);
  });
  const port = Number((await listen(server, '127.0.0.1:0', 'listen_addr')).split(':')[1]);
  const [silent, busy] = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
  let answer = '';
  busy.on('data', (chunk: Buffer) => {
    answer += chunk.toString();
  });
  const closed = [silent, busy].map((each) => new Promise((done) => each.once('close', done)));
  await new Promise((resolve) => {
    server.once('request', resolve);
    busy.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  });
  const startedMs = performance.now();
  await drain(server, 0, GRACE_MS);
  await Promise.all(closed);
  assert.match(answer, /done/);
  assert.ok(performance.now() - startedMs < GRACE_MS / 2, 'it did not wait for the extension');
});

for (const scheme of ['http', 'https']) {
  test(`an ${scheme} connection is not idle before its first request, but after it`, async () => {
    const { certificateFile, keyFile } = makeTlsIdentity(tempDir(), Date.now());
    const [cert, key] = [readFileSync(certificateFile), readFileSync(keyFile)];
    const isTls = scheme === 'https';
    const server: Server = isTls ? createTlsServer({ cert, key }) : createServer();
    server.on('request', (_, reply) => reply.end('done')).keepAliveTimeout = 0;
    const port = Number((await listen(server, '127.0.0.1:0', 'listen_addr')).split(':')[1]);
    const to = { host: '127.0.0.1', port };
    const client = isTls ? connectTls({ ...to, ca: cert, servername: 'localhost' }) : connect(to);
    client.on('error', () => {});
    try {
      const [accepted] = await once(server, isTls ? 'secureConnection' : 'connection');
      closeIdle(server);
      assert.not(accepted.destroyed, 'a client that has just connected must be spared');
      client.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
      await once(client, 'data');
      await nextTurn();
      closeIdle(server);
      assert.ok(accepted.destroyed, 'it must be closed once it has its response');
    } finally {
      client.destroy();
      await drain(server, 0);
    }
  });
}

function reachConnectionLimit(server: Server): void {
  const limits = watchConnectionLimits([server], SILENT_LOG);
  server.emit('drop');
  limits.stop();
}

for (const [name, sweep] of [
  ['draining', (server: Server) => drain(server, GRACE_MS)],
  ['the connection limit', reachConnectionLimit],
] as const) {
  test(`${name} closes an idle connection, but not one that is flushing a response`, async () => {
    // Larger than the kernel's socket buffers.
    const crl = Buffer.alloc(32 * 2 ** 20);
    const server = createServer(({ url }, reply) => reply.end(url === '/crl' ? crl : ''));
    server.keepAliveTimeout = 0;
    const port = Number((await listen(server, '127.0.0.1:0', 'listen_addr')).split(':')[1]);
    const [idle, slow] = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
    idle.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    slow.write('GET /crl HTTP/1.1\r\nHost: x\r\n\r\n');
    await Promise.all([once(idle, 'data'), once(slow, 'readable')]);
    const swept = sweep(server);
    await once(idle, 'close');
    const drained = swept ?? drain(server, GRACE_MS);
    const response = Buffer.concat(await slow.toArray());
    await drained;
    const body = response.subarray(response.indexOf('\r\n\r\n') + 4);
    assert.is(body.length, crl.length, 'the whole response must arrive');
  });
}

test('once its client has left, no response is in flight, not even a pipelined one', async () => {
  const paths = fc.array(fc.constantFrom('/answered', '/open'), { minLength: 1, maxLength: 12 });
  const property = fc.property(paths, async (paths) => {
    const server = createServer(({ url }, reply) => url === '/answered' && reply.end());
    const [address, entries] = withEntryCount(() => listen(server, '127.0.0.1:0', 'listen_addr'));
    const client = connect(Number((await address).split(':')[1]), '127.0.0.1');
    const accepted = once(server, 'connection');
    let [requests, closed] = [0, 0];
    await new Promise<void>((resolve) => {
      server.on('request', (_, reply) => {
        reply.once('close', () => closed++);
        if (++requests === paths.length) resolve();
      });
      client.write(paths.map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    });
    const [socket] = await accepted;
    await new Promise((resolve) => {
      socket.once('close', resolve);
      client.destroy();
    });
    await nextTurn();
    await drain(server, GRACE_MS);
    assert.equal({ closed, inFlight: entries() }, { closed: paths.length, inFlight: 0 });
  });
  await fc.assert(property, {
    examples: [[['/answered', '/open', '/open', '/answered']]],
    ...runs(10),
  });
});

test.run();
