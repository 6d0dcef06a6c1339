import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ChannelRefusal } from './refusal.ts';
import { MAX_BOOTS, ReplayGuard, WINDOW, WINDOWS } from './replay-guard.ts';

function accepts(guard: ReplayGuard, sender: string, boot: string, number: number): boolean {
  try {
    guard.accept(sender, boot, number);
    return true;
  } catch (error) {
    if (error instanceof ChannelRefusal && error.refusal === 'replay') return false;
    throw error;
  }
}

test('invalid numbers are rejected', () => {
  const guard = new ReplayGuard();
  for (const number of [0, -1, 0.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53]) {
    assert.not(accepts(guard, 'a', 'x', number), String(number));
  }
});

test('a number that has left the window is rejected, but the last one inside is accepted', () => {
  const guard = new ReplayGuard();
  assert.ok(accepts(guard, 'a', 'x', WINDOW + 1));
  assert.not(accepts(guard, 'a', 'x', 1));
  assert.ok(accepts(guard, 'a', 'x', 2));
  assert.not(accepts(guard, 'a', 'x', 2));
});

test('no ordering of messages and boots accepts a duplicate or rejects a new highest number', async () => {
  const message = fc.record({
    boot: fc.nat(WINDOWS * 3),
    number: fc.oneof(fc.integer({ min: 1, max: 6 }), fc.integer({ min: 1, max: 3 * WINDOW })),
  });
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 400, size: 'max' }), (messages) => {
      const guard = new ReplayGuard();
      const accepted = new Map<number, number[]>();
      for (const { boot, number } of messages) {
        const before = accepted.get(boot) ?? [];
        if (accepts(guard, 'a', `${boot}`, number)) {
          assert.not(before.includes(number));
          accepted.set(boot, [...before, number]);
        } else assert.ok(number <= Math.max(...before));
      }
    }),
    { seed: 1, numRuns: 100 },
  );
});

test('messages that are in order or slightly reordered are all accepted', () => {
  const guard = new ReplayGuard();
  for (let number = 1; number < 5 * WINDOW; number += 2) {
    assert.ok(accepts(guard, 'a', 'x', number + 1));
    assert.ok(accepts(guard, 'a', 'x', number));
  }
});

test('at the limit of boots, new ones are rejected and none is forgotten', () => {
  const guard = new ReplayGuard();
  for (let boot = 0; boot < MAX_BOOTS; boot++) guard.accept('a', `${boot}`, 1);
  assert.throws(() => guard.accept('a', 'new', 1), /restart this node/);
  assert.not(accepts(guard, 'a', '0', 1));
  assert.ok(accepts(guard, 'a', '0', 2));
  assert.ok(accepts(guard, 'b', 'new', 1));
});

test('senders are tracked independently', () => {
  const guard = new ReplayGuard();
  assert.ok(accepts(guard, 'a', 'x', 1));
  assert.ok(accepts(guard, 'b', 'x', 1));
});

test('forgetting a sender drops its numbers, and keeps those of other senders', () => {
  const guard = new ReplayGuard();
  for (const sender of ['a', 'b']) guard.accept(sender, 'x', 1);
  assert.not(accepts(guard, 'a', 'x', 1));
  guard.forget('a');
  assert.ok(accepts(guard, 'a', 'x', 1));
  assert.not(accepts(guard, 'b', 'x', 1));
});

test.run();
