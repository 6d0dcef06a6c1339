// http-01 against servers that misbehave in every way we know of, then against correct ones.

import { once } from 'node:events';
import { createServer } from 'node:http';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { ValidationResult } from '../../../../core/features/acme/contract/validation.ts';
import { parseNetwork } from '../../../../core/lib/names/ip-network.ts';
import { skipIf } from '../../../../core/testing/skip.ts';
import { withHeldTimeouts } from '../../../../io/testing/timeouts.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { NO_IPV6, NO_LOOPBACK_RANGE } from '../../../../tools/rig/requirements.ts';
import {
  ATTEMPT_MS,
  CHALLENGE_PATH,
  ChallengeWorld,
  expectFailure,
  type Handler,
  KEY_AUTHORIZATION,
} from './testing/challenge-world.ts';
import type { ValidatorOptions } from './validator.ts';

const ipv6Test = skipIf(test, NO_IPV6);
const loopbackTest = skipIf(test, NO_LOOPBACK_RANGE);

const world = new ChallengeWorld();
const CHUNKED = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n';
const right: Handler = (_request, response) => response.end(KEY_AUTHORIZATION);

test.before(async () => {
  await world.open();
  world.dns.set('good.test', 'A', ['127.0.0.1']);
  world.dns.set('other.test', 'A', ['127.0.0.1']);
});
test.after(() => world.close());

async function run(
  handler: Handler,
  options: Partial<ValidatorOptions> = {},
  name = 'good.test',
): Promise<ValidationResult> {
  world.handler = handler;
  return await world.validator(options).validate(world.request('http-01', name));
}

/** Answers every connection with these bytes, then leaves it to `after`. */
async function rawServer(bytes: string, after: (socket: net.Socket) => void): Promise<number> {
  const server = net.createServer((socket) => {
    socket.once('data', () => socket.write(bytes, 'latin1', () => after(socket)));
  });
  return await world.listen(server);
}

async function runRaw(
  bytes: string,
  after = (s: net.Socket): unknown => s.end(),
): Promise<ValidationResult> {
  const httpPort = await rawServer(bytes, after);
  return await world.validator({ httpPort }).validate(world.request('http-01', 'good.test'));
}

test('a wrong body is reported with the expected and actual values', async () => {
  const result = await run((_request, response) => response.end('something else\u0007\n'));
  expectFailure(
    result,
    'incorrectResponse',
    /http:\/\/good\.test:\d+\/\.well-known\/acme-challenge\//,
  );
  expectFailure(
    result,
    'incorrectResponse',
    /\[127\.0\.0\.1:\d+\].*16 bytes starting with "something else\?/,
  );
});

test('leading white space, a prefix and a suffix of the key authorization are all wrong', async () => {
  for (const body of [
    ` ${KEY_AUTHORIZATION}`,
    KEY_AUTHORIZATION.slice(0, -1),
    `${KEY_AUTHORIZATION}x`,
    '',
  ]) {
    const result = await run((_request, response) => response.end(body));
    const detail = body.startsWith(' ') ? /has a space/ : /expected the key authorization/;
    expectFailure(result, 'incorrectResponse', detail);
  }
});

test('a status other than 200 fails even with the right body', async () => {
  for (const status of [201, 203, 304, 404, 500]) {
    const result = await run((_request, response) => {
      response.writeHead(status);
      response.end(KEY_AUTHORIZATION);
    });
    expectFailure(result, 'incorrectResponse', new RegExp(`status 200, got ${status}`));
  }
});

test('a body beyond the limit is not read to its end', async () => {
  let sent = 0;
  const result = await run((_request, response) => {
    const feed = (): void => {
      while (sent < 50_000_000 && response.write('x'.repeat(1000))) sent += 1000;
    };
    response.on('drain', feed);
    feed();
  });
  expectFailure(result, 'incorrectResponse', /more than 4096 bytes/);
  assert.ok(sent < 20_000_000, `${sent} bytes were taken`);
});

test('a key authorization followed by more white space than the limit is refused', async () => {
  const result = await run((_request, response) =>
    response.end(KEY_AUTHORIZATION + ' '.repeat(9000)),
  );
  expectFailure(result, 'incorrectResponse', /more than 4096 bytes/);
});

test('a server that drips one byte at a time hits the attempt timeout', () =>
  withHeldTimeouts(async (findTimeout) => {
    const server = createServer();
    const httpPort = await world.listen(server);
    const result = world.validator({ httpPort }).validate(world.request('http-01', 'good.test'));
    const [, response] = await once(server, 'request');
    const expire = await findTimeout(ATTEMPT_MS);
    for (let drips = 0; drips < 5; drips++) {
      response.write('x');
      await sleep(10);
    }
    // Throws if the drips have restarted the timeout.
    expire();
    expectFailure(
      await result,
      'connection',
      /timed out after \d+ (?:ms|seconds?) while waiting for a response/,
    );
  }));

test('a server that accepts but never responds times out', () =>
  withHeldTimeouts(async (findTimeout) => {
    const server = net.createServer();
    const httpPort = await world.listen(server);
    const result = world.validator({ httpPort }).validate(world.request('http-01', 'good.test'));
    const [socket] = await once(server, 'connection');
    await once(socket, 'data');
    (await findTimeout(ATTEMPT_MS))();
    const detail = /timed out after .* waiting for a response from http:\/\/good\.test/;
    expectFailure(await result, 'connection', detail);
  }));

test('a refused connection names the address', async () => {
  const httpPort = await freeStablePort();
  const result = await world
    .validator({ httpPort })
    .validate(world.request('http-01', 'good.test'));
  expectFailure(
    result,
    'connection',
    new RegExp(`127\\.0\\.0\\.1:${httpPort}: connection refused`),
  );
});

loopbackTest('an unresponsive address costs one timeout, and then the next is tried', async () => {
  // A thread that listens, fills its own backlog and then blocks: further connections hang.
  const blocked = new Worker(
    `const net = require('node:net');
     const { parentPort, workerData } = require('node:worker_threads');
     const server = net.createServer().listen(
       { port: workerData, host: '127.0.0.5', backlog: 1 },
       () => {
         parentPort.postMessage('listening');
         Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
       });`,
    { eval: true, workerData: world.httpPort },
  );
  await new Promise((resolve) => blocked.once('message', resolve));
  const fill = Array.from({ length: 4 }, () => net.connect(world.httpPort, '127.0.0.5'));
  for (const socket of fill) socket.on('error', () => undefined);
  await once(fill[0]!, 'connect');
  world.dns.set('hung.test', 'A', ['127.0.0.5']);
  const limits = { connectMs: 7_000 };
  const timeOutFirstAddress = (name: string): Promise<ValidationResult> =>
    withHeldTimeouts(async (findTimeout) => {
      const result = run(right, { limits }, name);
      (await findTimeout(limits.connectMs))();
      return await result;
    });
  const hung = await timeOutFirstAddress('hung.test');
  world.dns.set('half.test', 'A', ['127.0.0.5', '127.0.0.1']);
  const half = await timeOutFirstAddress('half.test');
  for (const socket of fill) socket.destroy();
  await blocked.terminate();
  expectFailure(hung, 'connection', /127\.0\.0\.5:\d+: timed out after 7 seconds/);
  assert.equal(half, { ok: true });
});

test('answers that are not well-formed HTTP fail with the reason', async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['SSH-2.0-OpenSSH_9.2\r\n', /not HTTP\/1\.1: "SSH-2\.0/],
    ['HTTP/2 200 OK\r\n\r\n', /not HTTP\/1\.1/],
    [`HTTP/2.0 200 OK\r\n\r\n${KEY_AUTHORIZATION}`, /not HTTP\/1\.1: "HTTP\/2\.0 200 OK\??"$/],
    [`RTSP/1.0 200 OK\r\n\r\n${KEY_AUTHORIZATION}`, /not HTTP\/1\.1: "RTSP\/1\.0 200 OK\??"$/],
    ['HTTP/1.1 20x OK\r\n\r\n', /malformed: Invalid status code$/],
    ['HTTP/1.1 200 OK\r\nsecret\r\n\r\n', /malformed: Invalid header token$/],
    ['', /closed without a response/],
    ['HTTP/1.1 200 OK\r\nContent-Le', /closed in the middle of the headers/],
    [`HTTP/1.1 200 OK\r\nX: ${'y'.repeat(20_000)}\r\n\r\n`, /headers exceed 16384/],
    ['HTTP/1.1 103 Early Hints\r\n\r\n'.repeat(1000), /headers exceed 16384/],
    [
      `HTTP/1.1 200 OK\r\nX:${' '.repeat(20_000)}y\r\n\r\n${KEY_AUTHORIZATION}`,
      /headers exceed 16384/,
    ],
    ['HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nabc', /closed before the end of the body$/],
    [
      `HTTP/1.1 200 OK\r\nContent-Length: 88\r\n\r\n${KEY_AUTHORIZATION}`,
      /closed before the end of the body$/,
    ],
    ['HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n', /Invalid character in Content-Length$/],
    [
      'HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab',
      /malformed: Duplicate Content-Length$/,
    ],
    ['HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\nab', /unknown Transfer-Encoding/],
    [`${CHUNKED}zz\r\n`, /malformed: Invalid character in chunk size$/],
    [`${CHUNKED}2\r\nabxy\r\n`, /malformed: Invalid character in chunk size$/],
    [`${CHUNKED}1${';x'.repeat(9000)}\r\n`, /headers exceed 16384/],
    [`${CHUNKED}${'0'.repeat(20_000)}`, /headers exceed 16384/],
    [`${CHUNKED}0\r\n${'X: y\r\n'.repeat(3000)}`, /headers exceed 16384/],
    [`${CHUNKED}5\r\nab`, /closed before the end of the body$/],
    [`${CHUNKED}57\r\n${KEY_AUTHORIZATION}\r\n`, /closed before the end of the body$/],
  ];
  for (const [bytes, detail] of cases) expectFailure(await runRaw(bytes), 'connection', detail);
});

test('a response that switches protocols fails with its status', async () => {
  for (const fields of ['', 'Connection: upgrade\r\nUpgrade: x\r\n']) {
    const result = await runRaw(`HTTP/1.1 101 Switching Protocols\r\n${fields}\r\n`, () => {});
    expectFailure(result, 'incorrectResponse', /status 200, got 101$/);
  }
});

test('a large body does not count toward the limit of the headers', async () => {
  const page = `\r\n\r\n${'x'.repeat(60_000)}`;
  expectFailure(await runRaw(`HTTP/1.1 200 OK${page}`), 'incorrectResponse', /more than 4096/);
  expectFailure(await runRaw(`HTTP/1.1 404 No${page}`), 'incorrectResponse', /got 404$/);
});

test('a reset connection is a connection failure', async () => {
  const result = await runRaw('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n', (s) =>
    s.resetAndDestroy(),
  );
  expectFailure(result, 'connection', /connection reset|closed before the end of the body/);
});

test('a name with a private address, and a private address, are refused unless allowed', async () => {
  const named = await run(right, { allowPrivateIps: false });
  expectFailure(
    named,
    'rejectedIdentifier',
    /good\.test has no address that is allowed for validation: 127\.0\.0\.1 \(loop/,
  );
  const bare = await run(right, { allowPrivateIps: false }, '127.0.0.1');
  expectFailure(
    bare,
    'rejectedIdentifier',
    /loopback address; the CA's operator can allow it in validation_networks/,
  );
});

loopbackTest('every address and redirect is checked against the allowed networks', async () => {
  const named = { allowPrivateIps: [parseNetwork('127.0.0.1')!] };
  let strays = 0;
  const stray = await world.listen(
    net.createServer(() => strays++),
    '127.0.0.2',
  );
  world.dns.set('stray.test', 'A', ['127.0.0.2']);
  world.dns.set('both.test', 'A', ['127.0.0.2', '127.0.0.1']);
  const refusal =
    /no address that is allowed for validation: 127\.0\.0\.2 \(loopback address; .*validation_networks/;
  assert.equal(await run(right, named), { ok: true });
  expectFailure(
    await run(right, { ...named, httpPort: stray }, 'stray.test'),
    'rejectedIdentifier',
    refusal,
  );
  const away: Handler = (_request, response) => {
    response.writeHead(302, { Location: `http://stray.test:${world.httpPort}/` }).end();
  };
  expectFailure(await run(away, named), 'rejectedIdentifier', refusal);
  assert.equal(await run(right, named, 'both.test'), { ok: true });
  assert.is(strays, 0);
});

test('RFC 8555 §8.3: the request has the well-known path, the Host and our user agent', async () => {
  const seen: (string | undefined)[] = [];
  const result = await run((request, response) => {
    seen.push(request.method, request.url, request.headers.host, request.headers['user-agent']);
    response.end(KEY_AUTHORIZATION);
  });
  assert.equal(result, { ok: true });
  assert.equal(seen, ['GET', CHALLENGE_PATH, `good.test:${world.httpPort}`, 'akamu']);
});

test('RFC 8555 §8.3: white space after the key authorization is ignored', async () => {
  for (const tail of ['\n', '\r\n', ' \t\n\n', ' '.repeat(3000)]) {
    const result = await run((_request, response) => response.end(KEY_AUTHORIZATION + tail));
    assert.equal(result, { ok: true });
  }
});

test('RFC 9112 §6.3: chunked, Content-Length and close-delimited bodies are all read', async () => {
  const half = KEY_AUTHORIZATION.length >> 1;
  const parts = [KEY_AUTHORIZATION.slice(0, half), KEY_AUTHORIZATION.slice(half)];
  const chunks = parts.map((part) => `${part.length.toString(16)};x=y\r\n${part}\r\n`).join('');
  const cases = [
    `HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n${chunks}0\r\nTrailer: t\r\n\r\n`,
    `HTTP/1.1 200 OK\r\nContent-Length: 87\r\n\r\n${KEY_AUTHORIZATION}and more`,
    `HTTP/1.1 200 OK\nContent-Length: 87\n\n${KEY_AUTHORIZATION}\n`,
    `HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n${chunks}0\r\n\r\n`,
    `HTTP/1.1 200 OK\r\nUpgrade: h2c\r\nConnection: Upgrade\r\nX: a\r\n b\r\n\r\n${KEY_AUTHORIZATION}`,
    `HTTP/1.0 200 OK\r\n\r\n${KEY_AUTHORIZATION}\n`,
    `HTTP/1.0 200\n\n${KEY_AUTHORIZATION}`,
    `HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 87\r\n\r\n${KEY_AUTHORIZATION}`,
  ];
  for (const bytes of cases) {
    assert.equal(await runRaw(bytes), { ok: true });
    assert.equal(await runDripped(bytes), { ok: true });
  }
});

async function runDripped(bytes: string): Promise<ValidationResult> {
  const server = net.createServer({ noDelay: true }, (socket) => {
    const send = async (): Promise<void> => {
      for (let i = 0; i < bytes.length; i += 7) {
        socket.write(bytes.slice(i, i + 7));
        await new Promise((resolve) => setImmediate(resolve));
      }
      socket.end();
    };
    socket.once('data', () => void send());
  });
  const httpPort = await world.listen(server);
  return await world.validator({ httpPort }).validate(world.request('http-01', 'good.test'));
}

test('a complete answer is enough: the connection need not end', async () => {
  const bytes = `HTTP/1.1 200 OK\r\nContent-Length: 87\r\n\r\n${KEY_AUTHORIZATION}`;
  assert.equal(await runRaw(bytes, () => undefined), { ok: true });
});

test('IPv6 is tried first, and IPv4 when it does not connect', async () => {
  world.dns.set('both.test', 'AAAA', ['::1']);
  world.dns.set('both.test', 'A', ['127.0.0.1']);
  assert.equal(await run(right, {}, 'both.test'), { ok: true });
  const server = net.createServer();
  const httpPort = await world.listen(server);
  await new Promise((resolve) => server.close(resolve));
  const failing = await world
    .validator({ httpPort })
    .validate(world.request('http-01', 'both.test'));
  expectFailure(failing, 'connection', /\[::1\]:\d+: .*; 127\.0\.0\.1:\d+: /);
});

test('RFC 8738 §4: an IP address is contacted directly, with the literal as Host', async () => {
  let host: string | undefined;
  const note: Handler = (request, response) => {
    host = request.headers.host;
    response.end(KEY_AUTHORIZATION);
  };
  assert.equal(await run(note, {}, '127.0.0.1'), { ok: true });
  assert.is(host, `127.0.0.1:${world.httpPort}`);
});

ipv6Test('RFC 8738 §4: an IPv6 literal is in brackets in Host', async () => {
  let host: string | undefined;
  const server = createServer((request, response) => {
    host = request.headers.host;
    response.end(KEY_AUTHORIZATION);
  });
  const httpPort = await world.listen(server, '::1');
  const result = await world.validator({ httpPort }).validate(world.request('http-01', '::1'));
  assert.equal(result, { ok: true });
  assert.is(host, `[::1]:${httpPort}`);
});

test('an attempt is one request, and a failure says whether another attempt may succeed', async () => {
  let requestCount = 0;
  const late = await run((_request, response) => {
    requestCount++;
    response.writeHead(404).end();
  });
  expectFailure(late, 'incorrectResponse', /got 404$/);
  assert.is(requestCount, 1);
  const elsewhere = await run((_request, response) => {
    response.writeHead(302, { Location: 'https://login.test:8443/' }).end();
  });
  const inside = await run(() => undefined, { allowPrivateIps: false });
  assert.equal(
    [late, elsewhere, inside].map((result) => !result.ok && result.mayPass),
    [true, true, undefined],
  );
});

test.run();
