// Tests of OCSP over HTTP: routing and cache headers.

import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { OcspFailure } from '../../../io/pki/x509/ocsp-response.ts';
import type { OcspAnswer } from './ocsp.ts';
import { isOcspPost, withOcsp } from './ocsp-http.ts';

/** Bytes whose base64 has both of the characters that are special in a path. */
const REQUEST = Buffer.from('300300fbefbeffffff', 'hex');
const DER = Buffer.from('an answer');
const HOUR_MS = 3_600_000;

let answer: () => OcspAnswer | OcspFailure = () => 'unauthorized';
const requests: string[] = [];
const routes: string[] = [];
const lines: string[] = [];
const reasons: (string | undefined)[] = [];
const responses = {
  answer: async (bytes: Uint8Array) => {
    requests.push(Buffer.from(bytes).toString('hex'));
    return answer();
  },
};
const server = createServer(
  withOcsp(
    responses,
    (_, { route, status, reason }) => {
      routes.push(`${route} ${status}`);
      reasons.push(reason);
    },
    { error: (_, message) => void lines.push(message) },
    (_, reply) => reply.writeHead(418).end(),
  ),
);

test.before(async () => {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});
test.after(() => {
  server.close();
  server.closeAllConnections();
});

interface Reply {
  readonly status: number | undefined;
  readonly headers: { readonly [name: string]: string | string[] | undefined };
  readonly body: Buffer;
}

/** Sends a path verbatim. */
function send(method: string, path: string, body?: Buffer, headers = {}): Promise<Reply> {
  const { port } = server.address() as AddressInfo;
  return new Promise((resolve, reject) => {
    const call = request({ port, host: '127.0.0.1', method, path, headers }, async (reply) => {
      const chunks: Buffer[] = [];
      for await (const chunk of reply) chunks.push(chunk as Buffer);
      resolve({ status: reply.statusCode, headers: reply.headers, body: Buffer.concat(chunks) });
    });
    call.on('error', reject).end(body);
  });
}

test('RFC 6960 A.1: a request is accepted by POST or in the path, even if badly encoded', async () => {
  const text = REQUEST.toString('base64');
  assert.match(text, /\+.*\//);
  requests.length = 0;
  for (const path of [encodeURIComponent(text), text, `/${text}`]) {
    assert.is((await send('GET', `/ca/ocsp/${path}`)).status, 200, path);
  }
  for (const path of ['/ca/ocsp', '/ca/ocsp/']) await send('POST', path, REQUEST);
  assert.equal([...new Set(requests)], [REQUEST.toString('hex')]);
  assert.is(requests.length, 5);
});

test('other methods and the files of a CA named "ocsp" pass through to other handlers', async () => {
  for (const [method, path] of [
    ['GET', '/ca/ocsp/crl'],
    ['GET', '/ca/ocsp'],
    ['GET', '/ca/crl'],
    ['PUT', '/ca/ocsp/MEow'],
    ['POST', '/ca/ocsp/MEow'],
  ] as const) {
    assert.is((await send(method, path)).status, 418, path);
    assert.is(isOcspPost({ method, url: path } as Parameters<typeof isOcspPost>[0]), false);
  }
});

test('RFC 5019 §6.2: caches may keep a response for minutes, and revalidate it', async () => {
  const nowMs = Date.now();
  const fresh = { thisUpdateMs: nowMs - HOUR_MS, nextUpdateMs: nowMs + HOUR_MS };
  answer = () => ({ der: DER, fresh });
  const { headers, body } = await send('GET', '/ca/ocsp/MEow');
  assert.ok(body.equals(DER));
  assert.is(headers['content-type'], 'application/ocsp-response');
  assert.is(headers['cache-control'], 'max-age=300, public, no-transform, must-revalidate');
  assert.is(headers['last-modified'], new Date(fresh.thisUpdateMs).toUTCString());
  assert.is(headers['expires'], new Date(fresh.nextUpdateMs).toUTCString());
  const again = { 'If-None-Match': headers['etag'] };
  assert.is((await send('GET', '/ca/ocsp/MEow', undefined, again)).status, 304);
  const nextUpdateMs = Date.now() + 100_500;
  answer = () => ({ der: DER, fresh: { ...fresh, nextUpdateMs } });
  const directives = (await send('GET', '/ca/ocsp/MEow')).headers['cache-control'] as string;
  const leftSecs = Math.floor((nextUpdateMs - Date.now()) / 1000);
  const maxAge = Number(/^max-age=(\d+),/.exec(directives)?.[1]);
  assert.ok(maxAge >= leftSecs && maxAge <= 100, directives);
});

test('RFC 5019 §6.2: only unsigned responses are no-store', async () => {
  const directives = async (): Promise<string> => {
    return (await send('GET', '/ca/ocsp/MEow')).headers['cache-control'] as string;
  };
  answer = () => ({ der: DER, fresh: undefined });
  assert.is(await directives(), 'max-age=0, must-revalidate');
  answer = () => 'unauthorized';
  assert.is(await directives(), 'no-store');
});

test('RFC 9110 §13.1.2: one matching tag among several is enough', async () => {
  answer = () => ({ der: DER, fresh: { thisUpdateMs: 0, nextUpdateMs: Date.now() + HOUR_MS } });
  const { etag } = (await send('GET', '/ca/ocsp/MEow')).headers;
  const known = { 'If-None-Match': `"a b" , W/${etag}` };
  assert.is((await send('GET', '/ca/ocsp/MEow', undefined, known)).status, 304);
});

test('a failure is also an OCSP response, and an internal one is logged', async () => {
  routes.length = 0;
  answer = () => 'tryLater';
  const { status, body } = await send('GET', '/ca/ocsp/MEow');
  assert.equal([status, body.toString('hex')], [503, '30030a0103']);
  const tooLarge = await send('POST', '/ca/ocsp', Buffer.alloc(20_000));
  assert.is(tooLarge.body.toString('hex'), '30030a0101');
  answer = () => {
    throw new Error('a fault');
  };
  assert.is((await send('GET', '/ca/ocsp/MEow')).body.toString('hex'), '30030a0102');
  assert.equal(lines, ['OCSP request failed']);
  assert.equal(routes, ['ocsp 503', 'ocsp 200', 'ocsp 503']);
});

test('the observer learns why a request failed', async () => {
  answer = () => 'tryLater';
  await send('POST', '/ca/ocsp', REQUEST);
  assert.match(reasons.at(-1)!, /^tryLater: /);
  answer = () => {
    throw new Error('no key');
  };
  await send('POST', '/ca/ocsp', REQUEST);
  assert.is(reasons.at(-1), 'internalError: no key');
});

test.run();
