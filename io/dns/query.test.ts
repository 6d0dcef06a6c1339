// DNS responses that are forged, malformed or too long for UDP.

import dgram, { createSocket } from 'node:dgram';
import { EventEmitter, getEventListeners } from 'node:events';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseHostPort } from '../address.ts';
import { assertBudgetIsRestored } from '../testing/budget.ts';
import { withStub } from '../testing/builtin-stub.ts';
import { withFakeTimers } from '../testing/fake-timers.ts';
import { queryDns } from './query.ts';
import { DnsError, readResponse } from './response.ts';
import { readQuestion, writeAnswer } from './testing/dns-message.ts';
import { DnsServer } from './testing/dns-server.ts';

const OPTIONS = { timeoutMs: 30_000, tries: 1, signal: new AbortController().signal };

function answerTo(query: Buffer, value: string): Buffer {
  const data = { type: 'CAA', value: { flags: 0, tag: 'issue', value } } as const;
  return writeAnswer(readQuestion(query)!, [{ name: 'a.test', data }]);
}

test('RFC 5452 §9.1: a response with another ID or question is ignored', async () => {
  const socket = createSocket('udp4').on('message', (query, { port, address }) => {
    const changed = [1, 13].map((at) => {
      return answerTo(Buffer.from(query).fill(query[at]! ^ 2, at, at + 1), 'forged');
    });
    for (const each of [Buffer.of(1), query, ...changed, answerTo(query, 'real')]) {
      socket.send(each, port, address);
    }
  });
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
  const server = { host: '127.0.0.1', port: socket.address().port };
  const { caa } = await queryDns(server, 'a.test', 'CAA', OPTIONS).finally(() => socket.close());
  assert.equal(caa, [{ critical: false, tag: 'issue', value: 'real' }]);
});

test('RFC 1035 §4.2.1: a truncated response is fetched again over TCP', async () => {
  const dns = new DnsServer();
  const server = parseHostPort(await dns.listen())!;
  const records = Array.from({ length: 40 }, (_, n) => ({ flags: 0, tag: 'issue', value: `${n}` }));
  dns.set('a.test', 'CAA', records);
  const { caa } = await queryDns(server, 'a.test', 'CAA', OPTIONS).finally(() => dns.close());
  assert.is(caa.length, 40);
});

test('§4.1.4: compression pointers are followed, but loops are not', () => {
  const question = '8180 0001 0001 0000 0000 01 61 04 74657374 00 0101 0001';
  const withCname = (data: string): Buffer => {
    const hex = `0000 ${question} c00c 0005 0001 00000000 0004 ${data}`;
    return Buffer.from(hex.replaceAll(' ', ''), 'hex');
  };
  assert.is(readResponse(withCname('01 42 c00e'), 'a.test').alias, 'b.test');
  assert.throws(() => readResponse(withCname('01 42 c024'), 'a.test'), /EBADRESP/);
});

test('property: whatever follows the header, there is a response or a DnsError', async () => {
  const byte = fc.oneof(fc.constantFrom(0, 1, 2, 5, 0xc0, 12), fc.nat(255));
  await fc.assert(
    fc.property(fc.array(byte, { maxLength: 80, size: 'max' }), (bytes) => {
      const message = Buffer.of(0, 0, 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0, 0, 0, 1, 0, 1, ...bytes);
      try {
        assert.ok(Array.isArray(readResponse(message, '').caa));
      } catch (error) {
        assert.instance(error, DnsError);
      }
    }),
    { numRuns: 2_000 },
  );
});

test('after any responses, errors and timeouts, no socket, timer or listener is left', async () => {
  let create = (): object => assert.unreachable() as never;
  await withStub(dgram, 'createSocket', (() => create()) as typeof createSocket, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(
        ['time passes', 'canceled'],
        (hold) => {
          let sockets = 0;
          create = () => {
            const socket = new EventEmitter();
            sockets++;
            return Object.assign(socket, {
              connect: (_: number, __: string, connected: () => void) => connected(),
              send: (query: Buffer) =>
                hold().then(
                  () => socket.emit('message', answerTo(query, 'real')),
                  (error) => socket.emit('error', error),
                ),
              close: () => sockets--,
            });
          };
          const { signal } = new AbortController();
          const query = (signal: AbortSignal) =>
            queryDns({ host: '127.0.0.1', port: 1 }, 'a.test', 'CAA', {
              ...OPTIONS,
              tries: 2,
              signal,
            });
          return {
            limit: Number.POSITIVE_INFINITY,
            start: (shape) => {
              if (shape === 'time passes') return timers.fire();
              if (shape === 'plain') return query(signal);
              const own = new AbortController();
              setImmediate(() => own.abort());
              return query(own.signal);
            },
            assertIdle: () =>
              assert.equal(
                [sockets, timers.pending, getEventListeners(signal, 'abort')],
                [0, 0, []],
              ),
          };
        },
        10,
      ),
    ),
  );
});

test.run();
