import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Intake } from './intake.ts';

/** A request whose body a test sends piece by piece. */
function message(remoteAddress: string, headers: object = {}): EventEmitter & IncomingMessage {
  const emitter = new EventEmitter();
  const parts = { socket: { remoteAddress }, headers, pause: () => {} };
  return Object.assign(emitter, parts) as unknown as EventEmitter & IncomingMessage;
}

const LIMITS = { bytes: 100, bytesOfOne: 60, requestsOfOne: 3 };
const same = async (body: Uint8Array): Promise<Uint8Array> => body;

test('one caller cannot use up all the capacity', async () => {
  const intake = new Intake(LIMITS);
  const hog = message('a');
  const taken = intake.take(hog, 100, same);
  hog.emit('data', Buffer.alloc(61));
  assert.is(await taken, 'busy');
  const other = message('b');
  const next = intake.take(other, 100, same);
  other.emit('data', Buffer.alloc(60));
  other.emit('end');
  assert.is(((await next) as Uint8Array).length, 60);
});

test('all callers together stay within the limit, and finished work frees its capacity', async () => {
  const intake = new Intake(LIMITS);
  const a = message('a');
  const b = message('b');
  const first = intake.take(a, 100, same);
  const second = intake.take(b, 100, same);
  a.emit('data', Buffer.alloc(55));
  b.emit('data', Buffer.alloc(55));
  assert.is(await second, 'busy');
  a.emit('end');
  await first;
  const c = message('b');
  const third = intake.take(c, 100, same);
  c.emit('data', Buffer.alloc(55));
  c.emit('end');
  assert.is(((await third) as Uint8Array).length, 55);
});

test('requests without a body are counted too', async () => {
  const intake = new Intake(LIMITS);
  const open = [1, 2, 3].map(() => message('a'));
  const taken = open.map((each) => intake.take(each, 100, same));
  assert.is(await intake.take(message('a'), 100, same), 'busy');
  for (const each of open) each.emit('end');
  await Promise.all(taken);
  const next = message('a');
  const again = intake.take(next, 100, same);
  next.emit('end');
  assert.is(((await again) as Uint8Array).length, 0);
});

test('a caller that disconnects leaves nothing behind', async () => {
  const intake = new Intake(LIMITS);
  for (let n = 0; n < 10; n++) {
    const gone = message('a');
    const taken = intake.take(gone, 100, same);
    gone.emit('data', Buffer.alloc(50));
    gone.emit('close');
    assert.is(await taken, 'disconnected');
  }
});

test('failed work frees its capacity', async () => {
  const intake = new Intake(LIMITS);
  for (let n = 0; n < 10; n++) {
    const sent = message('a');
    const taken = intake.take(sent, 100, () => Promise.reject(new Error('broken')));
    sent.emit('data', Buffer.alloc(50));
    sent.emit('end');
    assert.is(await taken.catch(({ message: text }: Error) => text), 'broken');
  }
});

test.run();
