import type { IncomingMessage } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runs } from '../../core/testing/property-runs.ts';
import { withEntryCount } from '../testing/budget.ts';
import { fakeRequest } from '../testing/fake-http.ts';
import { Intake } from './intake.ts';
import { assertEmpty } from './testing/empty-intake.ts';

/** A request whose body a test sends piece by piece. */
function message(remoteAddress: string, headers: object = {}): IncomingMessage {
  return fakeRequest({ socket: { remoteAddress }, headers });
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

const MAX_BODY = 50;

/** One request to an intake, and what must become of it. */
class Upload {
  readonly address: string;
  readonly message: IncomingMessage;
  /** Its state, or the outcome that it must have. */
  expected: string;
  outcome: string | undefined;
  bytes = 0;
  #hasEnded = false;
  finish = (_fails: boolean): void => {};

  constructor(intake: Intake, address: string, declared: number, isFull: boolean) {
    this.address = address;
    this.message = message(address, { 'content-length': String(declared) });
    this.expected = isFull ? 'busy' : declared > MAX_BODY ? 'too large' : 'reading';
    const work = (body: Uint8Array) =>
      new Promise<string>((resolve, reject) => {
        this.finish = (fails) => (fails ? reject('failed') : resolve(`${body.length} bytes`));
      });
    const end = (outcome: string): void => {
      this.outcome = outcome;
    };
    intake.take(this.message, MAX_BODY, work).then(end, end);
  }

  get isOpen(): boolean {
    return ['reading', 'working'].includes(this.expected);
  }

  /** `room`: how many more bytes the limits allow it. */
  step(event: string, size: number, room: number): void {
    if (event === 'succeed' || event === 'fail') {
      if (this.expected !== 'working') return;
      this.expected = event === 'fail' ? 'failed' : `${this.bytes} bytes`;
      this.finish(event === 'fail');
      return;
    }
    // A stream emits no data after its end.
    if (this.#hasEnded && event === 'data') return;
    this.#hasEnded ||= event !== 'data';
    if (this.isOpen || event !== 'error') this.message.emit(event, Buffer.alloc(size));
    if (this.expected !== 'reading') return;
    if (event !== 'data') this.expected = event === 'end' ? 'working' : 'disconnected';
    else if (this.bytes + size > MAX_BODY) this.expected = 'too large';
    else if (size > room) this.expected = 'busy';
    else this.bytes += size;
  }
}

test('exactly the open requests and their bytes count, however the others have ended', async () => {
  const addresses = ['a', 'b', 'c'];
  const step = fc.record({
    event: fc.constantFrom(
      ...'open open data data data data end close error succeed fail'.split(' '),
    ),
    address: fc.constantFrom(...addresses),
    index: fc.nat(4),
    size: fc.oneof(fc.integer({ min: 1, max: 30 }), fc.constantFrom(10, MAX_BODY, MAX_BODY + 1)),
  });
  const bytesOf = (uploads: readonly Upload[]) => uploads.reduce((sum, one) => sum + one.bytes, 0);
  const property = fc.property(fc.array(step, { maxLength: 80, size: 'max' }), async (steps) => {
    const [intake, entries] = withEntryCount(() => new Intake(LIMITS));
    const uploads: Upload[] = [];
    for (const { event, address, index, size } of steps) {
      const open = uploads.filter(({ isOpen }) => isOpen);
      const from = (sender: string) => open.filter((each) => each.address === sender);
      const upload = open[index] ?? uploads.at(-1);
      if (event === 'open' || upload === undefined) {
        const isFull = from(address).length === LIMITS.requestsOfOne;
        uploads.push(new Upload(intake, address, size, isFull));
      } else {
        const own = LIMITS.bytesOfOne - bytesOf(from(upload.address));
        upload.step(event, size, Math.min(own, LIMITS.bytes - bytesOf(open)));
      }
      await nextTurn();
      for (const { outcome, expected, isOpen } of uploads)
        assert.is(outcome, isOpen ? undefined : expected);
    }
    for (const upload of uploads)
      upload.step(upload.expected === 'working' ? 'fail' : 'close', 0, 0);
    await nextTurn();
    assertEmpty(intake, LIMITS, addresses);
    assert.is(entries(), 0, 'an address without requests must be forgotten');
  });
  await fc.assert(property, runs(150));
});

test('a ticket can always give bytes back, and returns the rest even if they were refused', async () => {
  const sizes = fc.array(fc.nat(2 * LIMITS.bytes));
  const property = fc.property(sizes, (sizes) => {
    const intake = new Intake(LIMITS);
    const ticket = intake.admit('a')!;
    for (const [at, size] of sizes.entries()) {
      const change = size - (sizes[at - 1] ?? 0);
      assert.is(ticket.reserve(change), change <= 0 || size <= LIMITS.bytesOfOne);
    }
    ticket.release();
    assertEmpty(intake, LIMITS, ['a', 'b']);
  });
  await fc.assert(property);
});

test.run();
