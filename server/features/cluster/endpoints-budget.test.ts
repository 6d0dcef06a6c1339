// What the requests of peers occupy, over HTTP and over multiplexed connections. The sockets, the
// channel and the core are fake.

import { EventEmitter } from 'node:events';
import type { Server } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ChannelRefusal } from '../../../core/channel/refusal.ts';
import { ExchangeError } from '../../../io/driver/driver.ts';
import { closeIdle } from '../../../io/http/listen.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { Handover } from '../../../io/peer/handover.ts';
import { Intake } from '../../../io/peer/intake.ts';
import { encodeFrame } from '../../../io/peer/mux-frames.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import { PeerLog } from '../../../io/peer/peer-log.ts';
import { assertEmpty } from '../../../io/peer/testing/empty-intake.ts';
import { assertBudgetIsRestored, type Hold, withEntryCount } from '../../../io/testing/budget.ts';
import { fakeRequest } from '../../../io/testing/fake-http.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { Endpoints, type PeerSide } from './endpoints.ts';
import { acceptMux } from './mux-server.ts';

allowWarnings(
  'duplicate message',
  'message has the wrong Content-Type',
  'message is too large',
  'request failed with an internal error',
);

const LIMITS = { bytes: 300, bytesOfOne: 200, requestsOfOne: 5 };
const { type, maxBytes } = GOSSIP_PATHS.fast;
const METRICS = createMetrics();
const NOTICES = new PeerLog(SILENT_LOG);

class FakeSocket extends EventEmitter {
  readonly remoteAddress = 'a';
  writable = true;

  setTimeout(): void {}
  write = (): boolean => true;
  end = (): void => this.destroy();
  destroySoon = (): void => this.destroy();

  destroy(): void {
    if (!this.writable) return;
    this.writable = false;
    process.nextTick(() => this.emit('close'));
  }
}

/** The body of a request says what becomes of it. By default, the core gets a forwarded request. */
function sideOf(hold: Hold, handover: Handover): PeerSide {
  const openFast = async (_: unknown, body: Buffer) => {
    if (String(body) === 'refused') throw new ChannelRefusal('replay');
    if (String(body) === 'exception') throw new Error('broken');
    return { from: 'a', call: { kind: String(body) === 'sync' ? 'sync' : 'relay' } };
  };
  const driver = {
    serve: () => hold().catch(() => Promise.reject(new ExchangeError('timeout'))),
    request: (_: unknown, answered: (response?: object) => void) => {
      hold().then(
        () => answered({ status: 200, headers: [], body: '' }),
        () => answered(),
      );
      return () => {};
    },
  };
  const channel = { node: 'b', boot: '1', openFast, sealFastAnswer: async () => Buffer.of(1) };
  return { channel, driver, handover, calls: {} } as unknown as PeerSide;
}

const BODIES = ['relay', 'sync', 'refused', 'exception', 'over the limit'] as const;
const SHAPES = [
  ...BODIES.map((body) => ({ post: body })),
  ...BODIES.map((body) => ({ frame: body })),
  ...(['wrong type', 'too large', 'half a post', 'post, then disconnect'] as const),
  ...(['half a frame', 'frame in two parts', 'huge frame', 'long half of a frame'] as const),
  ...(['disconnect', 'end', 'upgrade while stopped', 'frame while stopped', 'close idle'] as const),
];

test('after any requests, frames and disconnects, nothing counts as in flight', () =>
  assertBudgetIsRestored(
    SHAPES,
    (hold) => {
      const intake = new Intake(LIMITS);
      const server = Object.assign(new EventEmitter(), {
        listening: true,
        closeAllConnections() {},
      });
      let isStopped = false;
      const [endpoints, entries] = withEntryCount(() => {
        const side = sideOf(hold, new Handover());
        const view = () => (isStopped ? 'stopped' : side);
        const endpoints = new Endpoints(view, () => undefined, NOTICES, METRICS, intake);
        acceptMux(server as unknown as Server, endpoints);
        return endpoints;
      });
      const sockets: FakeSocket[] = [];
      const upgrade = (): FakeSocket => {
        const socket = new FakeSocket();
        server.emit('upgrade', fakeRequest({ socket }), socket, Buffer.of());
        sockets.push(socket);
        return socket;
      };
      const connection = () => sockets.findLast(({ writable }) => writable) ?? upgrade();
      const send = (...chunks: Buffer[]): void => {
        const socket = connection();
        for (const chunk of chunks) if (socket.writable) socket.emit('data', chunk);
      };
      const whileStopped = (action: () => unknown): void => {
        isStopped = true;
        action();
        isStopped = false;
      };
      const keptAlive = new FakeSocket().setMaxListeners(0);
      const post = async (body: string, headers = {}, last = 'end', socket = keptAlive) => {
        const message = fakeRequest({ socket, headers: { 'content-type': type, ...headers } });
        const response = endpoints.answer('fast', message);
        message.emit('data', bytesOf(body));
        message.emit(last);
        return (await response)?.body;
      };
      const frame = frameOf('relay');
      const start = {
        plain: () => post('relay'),
        'wrong type': () => post('relay', { 'content-type': 'text/plain' }),
        'too large': () => post('relay', { 'content-length': String(maxBytes + 1) }),
        'half a post': () => post('relay', {}, 'close'),
        'post, then disconnect': () => {
          const socket = new FakeSocket();
          setImmediate(() => socket.destroy());
          return post('relay', {}, 'end', socket);
        },
        'half a frame': () => void upgrade().emit('data', frame.subarray(0, 12)),
        'frame in two parts': () => send(frame.subarray(0, 12), frame.subarray(12)),
        'huge frame': () => send(Buffer.alloc(10, 0xff)),
        'long half of a frame': () => send(frameOf('over the limit').subarray(0, -1)),
        disconnect: () => connection().destroy(),
        end: () => void connection().emit('end'),
        'upgrade while stopped': () => whileStopped(upgrade),
        'frame while stopped': () => connection() && whileStopped(() => send(frame)),
        'close idle': () => closeIdle(server as unknown as Server),
      };
      return {
        limit: LIMITS.requestsOfOne,
        refusal: /too many requests/,
        start: (shape) => {
          if (typeof shape === 'string') return start[shape]();
          return 'post' in shape ? post(shape.post) : send(frameOf(shape.frame));
        },
        assertIdle: async () => {
          server.listening = false;
          closeIdle(server as unknown as Server);
          assert.not(
            sockets.some(({ writable }) => writable),
            'a connection without calls must close at once',
          );
          await nextTurn();
          assertEmpty(intake, LIMITS, ['a', 'b']);
          assert.is(entries(), 0, 'no connection or forwarded request may be tracked');
          assert.is(keptAlive.listenerCount('close'), 0, 'a request must remove its listener');
        },
      };
    },
    40,
  ));

function bytesOf(body: string): Buffer {
  return body === 'over the limit' ? Buffer.alloc(LIMITS.bytes) : Buffer.from(body);
}

function frameOf(body: string): Buffer {
  return encodeFrame(1, 0, bytesOf(body));
}

test.run();
