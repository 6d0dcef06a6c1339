// Reading a body and writing a response, on fake connections.

import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WebResponse } from '../../core/lib/web.ts';
import { fakeRequest } from '../../io/testing/fake-http.ts';
import { withFakeTimers } from '../../io/testing/fake-timers.ts';
import { createServer, HTTP_LIMITS, observeExceptions, readBody, send } from './server.ts';

const PAGE: WebResponse = { status: 200, headers: [['ETag', '"a"']], body: 'é', route: 'none' };

/** `calls` has what was done to the response. */
function fakeReply(parts: object = {}) {
  const calls: string[] = [];
  const record =
    (name: string) =>
    (content: unknown = '', more: unknown = ''): object => {
      calls.push(`${name} ${content} ${more}`.trim());
      return reply;
    };
  const methods = ['writeHead', 'write', 'end', 'destroy'].map((name) => [name, record(name)]);
  const reply: ServerResponse = Object.assign(
    new EventEmitter(),
    Object.fromEntries(methods),
    parts,
  );
  return { reply, calls };
}

test('a response has a length and a body only where HTTP allows them', () => {
  const known = { headers: { 'if-none-match': '"b", W/"a"' } };
  const full = ['writeHead 200 ETag,"a",Content-Length,2', 'end é utf8'];
  for (const [request, response, expected] of [
    [{}, {}, full],
    [{ method: 'HEAD' }, {}, [full[0], 'end  utf8']],
    [{}, { status: 204, body: '' }, ['writeHead 204 ETag,"a"', 'end  latin1']],
    [known, {}, ['writeHead 304 ETag,"a"', 'end']],
    [{ ...known, method: 'POST' }, {}, full],
    [known, { status: 404 }, [full[0]!.replace('200', '404'), full[1]]],
  ] as const) {
    const { reply, calls } = fakeReply();
    send(fakeRequest(request), reply, { ...PAGE, ...response });
    assert.equal(calls, expected);
  }
  const { reply, calls } = fakeReply({ destroyed: true });
  send(fakeRequest(), reply, PAGE);
  assert.equal(calls, []);
});

test('a rejected body is discarded until it ends, stalls or exceeds the limit', () =>
  withFakeTimers(async (timers) => {
    // The fake timers cannot be restarted.
    let restarts = 0;
    const start = setTimeout;
    const restartable = (action: () => void, ms: number) =>
      Object.assign(start(action, ms), { refresh: () => restarts++ });
    Object.assign(globalThis, { setTimeout: restartable });
    for (const ending of ['end', 'close', 'data', 'silence']) {
      const { reply, calls } = fakeReply();
      const message = fakeRequest({
        ...{ complete: false, headers: { 'transfer-encoding': 'chunked' } },
        ...{ resume() {}, destroy: () => calls.push('disconnect') },
      });
      send(message, reply, PAGE);
      message.emit('data', { length: HTTP_LIMITS.restBytes });
      assert.match(calls.splice(0).join('|'), /Connection,close\|write é utf8$/);
      if (ending === 'silence') timers.fire(HTTP_LIMITS.restSilenceMs);
      else message.emit(ending, { length: 1 });
      reply.emit('finish');
      assert.equal([calls, timers.pending, message.eventNames()], [['end', 'disconnect'], 0, []]);
    }
    assert.is(restarts, 4, 'each chunk within the limit must restart the timeout');
  }));

test('a body is accepted up to the limit, and the callback runs once', () => {
  const tooLarge = { fault: 'too large' };
  for (const [declared, chunks, expected, pauses] of [
    [0, [], '', 0],
    [4, ['ab', 'cd'], 'abcd', 0],
    [5, [], tooLarge, 0],
    [0, ['abcd', 'e', 'f'], tooLarge, 1],
    [0, ['\xc3', '\xa9'], 'é', 0],
    [0, ['\xc3'], { fault: 'not UTF-8' }, 0],
  ] as const) {
    const seen = { bodies: [] as unknown[], pauses: 0 };
    const headers = { 'content-length': declared };
    const message = fakeRequest({ headers, pause: () => seen.pauses++ });
    readBody(message, 4, (body) => seen.bodies.push(body));
    for (const chunk of chunks) message.emit('data', Buffer.from(chunk, 'latin1'));
    message.emit('end');
    if (declared <= 4) message.emit('error', new Error('a reset must not crash the process'));
    assert.equal(seen, { bodies: [expected], pauses });
  }
});

test('an exception is observed, and gives 500 or cuts off a response that has begun', () => {
  for (const [headersSent, expected] of [
    [false, /^observed 500 bug\|writeHead 500 /],
    [true, /^observed 500 bug\|destroy$/],
  ] as const) {
    const { reply, calls } = fakeReply({ headersSent });
    const listener = observeExceptions(
      (_, { status, reason }) => calls.push(`observed ${status} ${reason}`),
      () => {
        throw new Error('bug');
      },
    );
    const server = createServer(listener);
    server.emit('request', fakeRequest(), reply);
    assert.match(calls.join('|'), expected);
    assert.is(server.maxConnections, HTTP_LIMITS.connections);
  }
});

test.run();
