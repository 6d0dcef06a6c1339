// The bounds of the HTTP edge, on real sockets.

import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import { drain, listen } from '../../../../io/http/listen.ts';
import { textLog } from '../../../../io/testing/logs.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { createServer, HTTP_LIMITS, send } from '../../../http/server.ts';
import type { RequestHandler } from '../../../node/engine.ts';
import { edge } from './edge.ts';

const MAX_BODY_BYTES = 100;

/** Sends `text`. Returns all that the server sends until it closes, and the bodies its core got. */
async function exchange(
  text: string,
  headers: WebResponse['headers'] = [],
): Promise<{ answer: string; bodies: WebRequest['body'][] }> {
  const bodies: WebRequest['body'][] = [];
  const listener = edge(
    { maxBodyBytes: MAX_BODY_BYTES },
    ({ body }, answered) => {
      bodies.push(body);
      answered({ status: 200, headers, body: 'fine', route: 'none' });
      return () => {};
    },
    () => {},
  );
  const server = createServer(listener);
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
  let answer = '';
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    answer += chunk.toString('latin1');
  });
  socket.write(text);
  await new Promise((resolve) => socket.once('close', resolve));
  await drain(server, 1_000);
  return { answer, bodies };
}

const chunk = 'a'.repeat(MAX_BODY_BYTES);
const head = 'POST / HTTP/1.1\r\nHost: x\r\n';

test('a chunked body beyond the cap is refused once, and its connection closed', async () => {
  const body = `64\r\n${chunk}\r\n`.repeat(3);
  const { bodies, answer } = await exchange(
    `${head}Transfer-Encoding: chunked\r\n\r\n${body}0\r\n\r\n`,
  );
  assert.equal(bodies, [{ fault: 'too large' }]);
  assert.match(answer, /Connection: close/);
});

test('a listener that throws fails and logs one request, and the next is served', async () => {
  allowWarnings('request failed with an internal error');
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  const server = createServer(({ url }, reply) => {
    if (url === '/bad?secret') throw new Error('planted');
    reply.end('fine');
  }, log);
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  const bad = await fetch(`http://${address}/bad?secret`);
  assert.equal([bad.status, bad.headers.get('content-type')], [500, 'application/problem+json']);
  assert.is(
    ((await bad.json()) as { type: string }).type,
    'urn:ietf:params:acme:error:serverInternal',
  );
  assert.is(await (await fetch(`http://${address}/`)).text(), 'fine');
  assert.match(lines.join(''), /failed with an internal error.*planted/);
  assert.not.match(lines.join(''), /secret/);
  await drain(server, 1_000);
});

test('a body whose declared length exceeds the cap is rejected before it arrives', async () => {
  const { bodies } = await exchange(`${head}Content-Length: 1000000\r\n\r\n`);
  assert.equal(bodies, [{ fault: 'too large' }]);
});

test('a client that reads only after sending its whole body still gets the error', async () => {
  const refusal = { status: 413, headers: [], body: 'too large', route: 'none' };
  const refuse: RequestHandler = (_, answered) => {
    answered(refusal);
    return () => {};
  };
  const server = createServer(edge({ maxBodyBytes: MAX_BODY_BYTES }, refuse, () => {}));
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  for (const length of [
    'Content-Length: 8388608\r\n\r\n',
    'Transfer-Encoding: chunked\r\n\r\n800000\r\n',
  ]) {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').pause();
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject);
      const body = Buffer.concat([Buffer.from(`${head}${length}`), Buffer.alloc(8_388_608, 'a')]);
      socket.write(body, (error) => error ?? resolve());
    });
    socket.end(length.includes('chunked') ? '\r\n0\r\n\r\n' : '');
    assert.match(await text(socket), /^HTTP\/1\.1 413 [\s\S]*\r\n\r\ntoo large$/);
  }
  await drain(server, 1_000);
});

test('a request that gives its body length in two ways is rejected (RFC 9112 §6.1)', async () => {
  const lengths = 'Content-Length: 5\r\nTransfer-Encoding: chunked\r\n';
  const { answer, bodies } = await exchange(`${head}${lengths}\r\n0\r\n\r\n${head}\r\n`);
  assert.match(answer, /^HTTP\/1\.1 400 /);
  assert.equal(bodies, []);
});

test('getssl greps headers for "location": CORS is for requests with an origin', async () => {
  const headers = [
    ['Access-Control-Expose-Headers', 'Link, Location'],
    ['Location', 'x'],
  ] as const;
  const plain = await exchange('GET / HTTP/1.0\r\n\r\n', headers);
  assert.equal(plain.answer.match(/.*location.*/gi), ['Location: x']);
  const browser = await exchange('GET / HTTP/1.0\r\nOrigin: https://a.test\r\n\r\n', headers);
  assert.is(browser.answer.match(/.*location.*/gi)?.length, 2);
});

test('an immediate response leaves the connection open', async () => {
  const answer = { status: 200, headers: [], body: 'fine', route: 'none' };
  const server = createServer((message, reply) => send(message, reply, answer));
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  const reply = await fetch(`http://${address}/`);
  assert.equal([await reply.text(), reply.headers.get('connection')], ['fine', 'keep-alive']);
  await drain(server, 1_000);
});

test('a connection that never sends anything is eventually closed', () => {
  const server = createServer(() => {});
  assert.is(server.timeout, HTTP_LIMITS.silenceMs);
  assert.ok(HTTP_LIMITS.silenceMs > 0);
});

test.run();
