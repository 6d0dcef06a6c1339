// Validation through an HTTP proxy. The name resolves to an address where nothing listens, and only
// the proxy can reach the client.

import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseNetwork } from '../../../../core/lib/names/ip-network.ts';
import { proxyAt } from '../../../../io/http/proxy.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { ChallengeWorld, expectFailure, KEY_AUTHORIZATION } from './testing/challenge-world.ts';
import type { ValidatorOptions } from './validator.ts';

const world = new ChallengeWorld();
/** The target and the credentials of each CONNECT request. */
let requests: string[] = [];
let answer = '';
let port = 0;

test.before(async () => {
  await world.open();
  const proxy = createServer().on('connect', ({ url = '', headers }, socket) => {
    requests.push(`${url} ${headers['proxy-authorization'] ?? ''}`.trim());
    if (!answer.includes(' 200 ')) return void socket.end(answer);
    const client = connect(Number(url.split(':')[1]), '127.0.0.1', () => socket.write(answer));
    client.on('error', () => socket.destroy());
    socket.on('close', () => client.destroy());
    socket.pipe(client).pipe(socket);
  });
  port = await world.listen(proxy);
  world.dns.set('app.test', 'A', ['127.0.0.9']);
  world.dns.set('other.test', 'A', ['127.0.0.10']);
  world.dns.set('near.test', 'A', ['127.0.0.1']);
});
test.before.each(() => {
  requests = [];
  answer = 'HTTP/1.1 200 Connection established\r\n\r\n';
  world.handler = (_, response) => response.end(KEY_AUTHORIZATION);
});
test.after(() => world.close());

function validate(name: string, changes: Partial<ValidatorOptions> = {}) {
  const proxy = proxyAt(`http://127.0.0.1:${port}`, []);
  return world.validator({ proxy, ...changes }).validate(world.request('http-01', name));
}

test('the proxy gets the approved address and the login, and the client its own name', async () => {
  world.handler = ({ headers }, response) => {
    const isRight = headers.host?.startsWith('app.test') && !headers['proxy-authorization'];
    response.end(isRight ? KEY_AUTHORIZATION : '');
  };
  const proxy = proxyAt(`http://ca:p%40ss@127.0.0.1:${port}`, []);
  assert.equal(await validate('app.test', { proxy }), { ok: true });
  assert.equal(requests, [`127.0.0.9:${world.httpPort} Basic ${btoa('ca:p@ss')}`]);
});

test('the address policy applies before the proxy is asked, even after a redirect', async () => {
  const allowPrivateIps = [parseNetwork('127.0.0.9')!];
  const blocked = /other\.test has no address that is allowed/;
  expectFailure(await validate('other.test', { allowPrivateIps }), 'rejectedIdentifier', blocked);
  assert.equal(requests, []);
  world.handler = (_, response) => {
    response.writeHead(302, { Location: `http://other.test:${world.httpPort}/` }).end();
  };
  expectFailure(await validate('app.test', { allowPrivateIps }), 'rejectedIdentifier', blocked);
  assert.equal(requests, [`127.0.0.9:${world.httpPort}`]);
});

test('a redirect to HTTPS goes through the proxy too', async () => {
  world.handler = ({ url }, response) => {
    if (url === '/moved') response.end(KEY_AUTHORIZATION);
    else response.writeHead(301, { Location: `https://other.test:${world.httpsPort}/moved` }).end();
  };
  assert.equal(await validate('app.test'), { ok: true });
  assert.equal(requests, [`127.0.0.9:${world.httpPort}`, `127.0.0.10:${world.httpsPort}`]);
});

test('a tunnel that breaks during the TLS handshake fails the attempt, not the process', async () => {
  for (const how of ['end', 'destroy', 'resetAndDestroy'] as const) {
    const host = createTcpServer((socket) => {
      socket.once('data', () => socket.once('data', () => socket[how]()).write(answer));
    });
    const proxy = proxyAt(`http://127.0.0.1:${await world.listen(host)}`, []);
    const request = world.request('tls-alpn-01', 'app.test');
    expectFailure(await world.validator({ proxy }).validate(request), 'tls', /via proxy failed/);
  }
});

test('a bypassed network is reached directly', async () => {
  const proxy = proxyAt(`http://127.0.0.1:${port}`, ['127.0.0.1/32']);
  assert.equal(await validate('near.test', { proxy }), { ok: true });
  assert.equal(requests, []);
});

test("a proxy's errors say whose fault they are, and never cause a direct connection", async () => {
  for (const [response, problem, detail] of [
    [
      'HTTP/1.1 407 No\r\n\r\n',
      'serverInternal',
      /rejected the login \(HTTP 407\).*validation_proxy/,
    ],
    ['SSH-2.0\r\n\r\n', 'serverInternal', /not HTTP/],
    ['HTTP/1.1 403 No\r\n\r\n', 'connection', /via proxy.*HTTP 403; it must allow CONNECT/],
    ['HTTP/1.1 503 No\r\n\r\n', 'connection', /the proxy returned HTTP 503/],
    ['', 'connection', /the proxy closed the connection/],
  ] as const) {
    answer = response;
    expectFailure(await validate('near.test'), problem, detail);
  }
  const proxy = proxyAt(`http://127.0.0.1:${await freeStablePort()}`, []);
  expectFailure(await validate('near.test', { proxy }), 'serverInternal', /proxy is unreachable/);
});

test.run();
