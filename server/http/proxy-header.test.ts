import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { bytesToIp } from '../../core/lib/names/ip-address.ts';
import { closeIdle, drain, listen } from '../../io/http/listen.ts';
import type { Log } from '../../io/log.ts';
import { LOG_RATE } from '../../io/peer/peer-log.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import { readConfig } from '../testing/config.ts';
import { acceptProxyProtocol, clientAddress } from './client-address.ts';
import { parseProxyHeader } from './proxy-header.ts';
import { createServer } from './server.ts';

const files = makeTlsIdentity(tempDir(), Date.now());
const IDENTITY = { cert: readFileSync(files.certificateFile), key: readFileSync(files.keyFile) };

const v1 = (rest: string) => Buffer.from(`PROXY ${rest}\r\n`);
const v2 = (hex: string) =>
  Buffer.from(`0d0a0d0a000d0a515549540a${hex.replaceAll(' ', '')}`, 'hex');
const TEXT = v1('TCP4 192.0.2.1 192.0.2.2 5000 443');
const BINARY = v2('21 11 0010 c0000201 c0000202 1388 01bb 04000100');
const NONE = Buffer.alloc(0);

async function startServer({ isTls = false, trusted = '127.0.0.1/32', proxyProtocol = true } = {}) {
  const settings = { proxyProtocol, trustedProxies: [trusted] };
  const server = createServer(
    (message, reply) => reply.end(clientAddress(message, settings.trustedProxies)),
    undefined,
    isTls ? IDENTITY : undefined,
  );
  const warnings: string[] = [];
  const warn: Log['warn'] = (_, message, fields) => warnings.push(`${message}; ${fields?.['fix']}`);
  acceptProxyProtocol(server, () => settings, { warn } as Log);
  const port = Number((await listen(server, '127.0.0.1:0', 'port')).split(':')[1]);
  return { server, port, warnings };
}

/** Returns the address that the server saw, or else what it logged. */
async function send(
  header: Buffer,
  options: Parameters<typeof startServer>[0] & { extra?: string } = {},
) {
  const { isTls, extra = '' } = options;
  const { server, port, warnings } = await startServer(options);
  let text = '';
  const append = (part: unknown) => {
    text += part;
  };
  let socket: Socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.write(header);
  if (isTls) socket = connectTls({ socket, ca: IDENTITY.cert, servername: 'localhost' });
  socket.on('data', append).on('error', () => {});
  socket.write(`GET / HTTP/1.0\r\n${extra}\r\n`);
  await new Promise((done) => socket.once('close', done));
  await drain(server, 1_000);
  return warnings[0] ?? text.split('\r\n').at(-1)!;
}

test('both versions are parsed, and a header that arrives in pieces is awaited', () => {
  for (const [header, source] of [
    [TEXT, '192.0.2.1'],
    [BINARY, '192.0.2.1'],
    [v1('TCP6 2001:db8::1 ::1 1 2'), '2001:db8::1'],
    [v1('TCP6 ::ffff:192.0.2.1 ::1 1 2'), '192.0.2.1'],
    [v2(`21 21 0024 20010db8${'00'.repeat(32)}`), '2001:db8::'],
    [v1('UNKNOWN'), undefined],
    [v2('20 00 0000'), undefined],
  ] as const) {
    const parsed = parseProxyHeader(Buffer.concat([header, Buffer.from('GET')]));
    assert.ok(typeof parsed === 'object');
    assert.equal(
      [parsed.length, parsed.source && bytesToIp(parsed.source)],
      [header.length, source],
    );
    for (let end = 1; end < header.length; end++) {
      assert.is(parseProxyHeader(header.subarray(0, end)), 'incomplete');
    }
  }
});

test('a malformed header is invalid, and a request is no header', () => {
  const texts = ['TCP4 ::1 ::1 1 2', 'TCP4 192.0.2.1', 'TCP4 a b 1 2', `UNKNOWN ${'x'.repeat(99)}`];
  for (const header of [...texts.map(v1), v2('31 11 0000'), v2('21 11 0004 c0000201')]) {
    assert.is(parseProxyHeader(header), 'invalid');
  }
  assert.is(parseProxyHeader(Buffer.from('PROXY '.padEnd(107))), 'invalid');
  for (const start of ['POST', '\x16', '\r\nGET']) {
    assert.is(parseProxyHeader(Buffer.from(start)), 'absent');
  }
});

test('a trusted balancer reports the client, and direct connections keep working', async () => {
  for (const isTls of [false, true]) {
    assert.is(await send(TEXT, { isTls }), '192.0.2.1');
    assert.is(await send(BINARY, { isTls, extra: 'X-Forwarded-For: 192.0.2.9\r\n' }), '192.0.2.1');
    assert.is(await send(NONE, { isTls }), '127.0.0.1');
    assert.is(await send(NONE, { isTls, trusted: '10.0.0.0/8' }), '127.0.0.1');
  }
});

test('an untrusted or invalid header closes the connection, and is logged', async () => {
  assert.match(
    await send(TEXT, { trusted: '10.0.0.0/8' }),
    'PROXY protocol header from an untrusted address',
  );
  assert.match(await send(v1('TCP4')), 'invalid PROXY protocol header');
});

test('the rest of an untrusted header is not awaited', async () => {
  assert.match(await send(v2('21 11 ffff'), { trusted: '10.0.0.0/8' }), 'untrusted address');
});

test('while proxy_protocol is off, a header is logged with the missing settings', async () => {
  for (const isTls of [false, true]) {
    const off = { isTls, proxyProtocol: false };
    assert.match(await send(TEXT, off), /^unexpected .*; set \[server\] proxy_protocol = true/);
    assert.match(
      await send(BINARY, { ...off, trusted: '10.0.0.0/8' }),
      'trusted_proxies and set proxy_protocol = true',
    );
    assert.is(await send(NONE, off), '127.0.0.1');
  }
});

test('warnings about headers are rate-limited', async () => {
  const startMs = performance.now();
  const { server, port, warnings } = await startServer({ proxyProtocol: false });
  for (let count = 0; count < 50; count++)
    await once(connect(port, '127.0.0.1').end(TEXT).resume(), 'close');
  await drain(server, 1_000);
  const earned = (performance.now() - startMs) / LOG_RATE.pauseMs;
  assert.ok(warnings.length >= LOG_RATE.burst && warnings.length <= LOG_RATE.burst + earned);
});

test('a health check that is reset before it is accepted is not logged', async () => {
  const { server, port, warnings } = await startServer();
  const check = `const socket = net.connect(${port}, '127.0.0.1');
    socket.write('PROXY UNKNOWN\\r\\n', () => socket.resetAndDestroy());`;
  // This blocks the server until the check is over.
  execFileSync(process.execPath, ['--eval', check]);
  assert.is(await (await fetch(`http://127.0.0.1:${port}`)).text(), '127.0.0.1');
  await drain(server, 1_000);
  assert.equal(warnings, []);
});

test('a connection that has only just arrived is not closed as idle', async () => {
  const { server, port } = await startServer();
  server.on('connection', () => closeIdle(server));
  assert.is(await (await fetch(`http://127.0.0.1:${port}`)).text(), '127.0.0.1');
  await drain(server, 1_000);
});

test('proxy_protocol needs a trusted proxy', () => {
  const text = '[server]\nproxy_protocol = true\n';
  assert.is(readConfig(text, 'f').ok, false);
  assert.is(readConfig(`${text}trusted_proxies = ["10.0.0.5"]\n`, 'f').ok, true);
});

test.run();
