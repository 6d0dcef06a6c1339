import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, request, type Server } from 'node:http';
import { request as requestTls } from 'node:https';
import { connect, type Socket } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { closeIdle, drain, listen } from '../../io/http/listen.ts';
import type { Log } from '../../io/log.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import { acceptTlsOnSamePort } from './dual-protocol.ts';
import { createServer } from './server.ts';

const files = makeTlsIdentity(tempDir(), Date.now());
const IDENTITY = { cert: readFileSync(files.certificateFile), key: readFileSync(files.keyFile) };

async function start(
  warnings: string[] = [],
): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer((message, reply) => {
    let length = 0;
    message.on('data', (chunk: Buffer) => {
      length += chunk.length;
    });
    message.on('end', () => reply.end(`${'encrypted' in message.socket} ${length}`));
  });
  const log = { warn: (_: string, message: string): unknown => warnings.push(message) };
  acceptTlsOnSamePort(server, () => createTlsServer(IDENTITY), log as Log);
  const address = await listen(server, '127.0.0.1:0', 'port');
  return { server, port: Number(address.split(':')[1]) };
}

function post(port: number, isTls: boolean, body: Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, method: 'POST', agent: false };
    const outgoing = isTls
      ? requestTls({ ...options, ca: IDENTITY.cert, servername: 'localhost' })
      : request(options);
    outgoing.on('error', reject).on('response', (reply) => {
      let text = '';
      reply.setEncoding('utf8');
      reply.on('data', (chunk: string) => {
        text += chunk;
      });
      reply.on('end', () => resolve(text));
    });
    outgoing.end(body);
  });
}

test('one port speaks HTTP and HTTPS, with multi-packet bodies', async () => {
  const { server, port } = await start();
  const body = Buffer.alloc(3_000_000, 'x');
  const both = [
    post(port, false, body),
    post(port, true, body),
    post(port, false, Buffer.alloc(0)),
  ];
  assert.equal(await Promise.all(both), ['false 3000000', 'true 3000000', 'false 0']);
  await drain(server, 1_000);
});

test('a request that cannot be parsed gets its error, even if the client is still sending', async () => {
  const { server, port } = await start();
  const secure = createServer(() => {}, undefined, IDENTITY);
  const securePort = Number((await listen(secure, '127.0.0.1:0', 'port')).split(':')[1]);
  const tls = { host: '127.0.0.1', ca: IDENTITY.cert, servername: 'localhost' };
  for (const open of [
    () => connect(port, '127.0.0.1'),
    () => connectTls({ ...tls, port }),
    () => connectTls({ ...tls, port: securePort }),
  ]) {
    for (const [header, status] of [
      [`Cookie: ${'x'.repeat(17_000)}`, 431],
      [`Cookie: ${'x'.repeat(300_000)}`, 431],
      ['no colon', 400],
    ] as const) {
      const socket = open();
      socket.write(`GET / HTTP/1.1\r\nHost: a\r\n${header}\r\n\r\n`);
      assert.match(
        await textOf(socket),
        new RegExp(`^HTTP/1.1 ${status} [\\w ]+\r\nConnection: close\r\n\r\n$`),
      );
    }
  }
  await Promise.all([drain(server, 1_000), drain(secure, 1_000)]);
});

test('closing the server also closes silent and half-handshaken connections', async () => {
  const { server, port } = await start();
  const sockets = ['', '\x16', 'GET'].map((bytes) => {
    const socket: Socket = connect(port, '127.0.0.1');
    socket.on('error', () => {});
    if (bytes !== '') socket.write(bytes, 'latin1');
    return socket;
  });
  const closed = Promise.all(
    sockets.map((each) => new Promise((done) => each.once('close', done))),
  );
  await new Promise((done) => get({ port, host: '127.0.0.1', agent: false }, done));
  await drain(server, 100);
  await closed;
});

test('a TLS connection is not idle before its first request', async () => {
  const { server, port } = await start();
  const client = connectTls({
    host: '127.0.0.1',
    port,
    ca: IDENTITY.cert,
    servername: 'localhost',
  });
  // The server sends its session ticket once it has finished the handshake.
  await once(client, 'session');
  await nextTurn();
  closeIdle(server);
  client.write('GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  const response = await client.toArray().catch(() => []);
  await drain(server, 1_000);
  assert.match(response.join(''), 'true 0', 'its request must be answered');
});

test('a PROXY protocol header is logged', async () => {
  const warnings: string[] = [];
  const { server, port } = await start(warnings);
  await once(connect(port, '127.0.0.1').end('PROXY UNKNOWN\r\n').resume(), 'close');
  await drain(server, 1_000);
  assert.equal(warnings, ['unexpected PROXY protocol header']);
});

test.run();
