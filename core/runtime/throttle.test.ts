// The throttle's tokens, queue and counters. The slow tests check its effect on a cluster.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../lib/limits.ts';
import { runs } from '../testing/property-runs.ts';
import { Throttle } from './throttle.ts';
import type { Memory } from './transaction.ts';

const COUNTERS = ['x', 'y'];
const newMemory = () => ({ slots: new Map() }) as unknown as Memory;

test('after any work and a quiet time, the queue is empty and the bucket is exactly full', async () => {
  const step = fc.oneof(
    fc.record({
      owner: fc.constantFrom('a', 'b', 'c'),
      counters: fc.subarray(COUNTERS),
      count: fc.oneof({ weight: 9, arbitrary: fc.nat(40) }, fc.constant(LIMITS.throttleQueue)),
    }),
    fc.record({ abandoned: fc.nat() }),
    fc.record({ heldMs: fc.nat(2 * LIMITS.throttleLagMs) }),
    fc.record({ passedMs: fc.nat(1_000) }),
  );
  const property = fc.property(fc.array(step, { maxLength: 20, size: 'max' }), (steps) => {
    const gossip = { membership: {}, acknowledgements: { isEnabled: true } };
    const node = { now: { monoMs: 0 }, gossip };
    const throttle = new Throttle(node as ConstructorParameters<typeof Throttle>[0]);
    const waiting = new Map<number, readonly string[]>();
    let requests = 0;
    const pass = (ms: number): void => {
      node.now.monoMs += ms;
      for (const { id } of throttle.admitQueued()) waiting.delete(Number(id));
      assert.is(throttle.size, waiting.size, 'a request that has left the queue must be woken');
      for (const counter of COUNTERS) {
        const expected = [...waiting.values()].filter((each) => each.includes(counter)).length;
        assert.is(throttle.pendingBefore(newMemory(), counter), expected);
      }
    };
    for (const each of steps) {
      if ('owner' in each) {
        for (let left = each.count; left > 0; left--) {
          const memory = newMemory();
          if (!throttle.tryAdmit(memory) && throttle.enqueue(++requests, memory, each))
            waiting.set(requests, each.counters);
        }
      } else if ('abandoned' in each) {
        const request = [...waiting.keys()][each.abandoned % waiting.size] ?? 0;
        throttle.remove(request);
        waiting.delete(request);
      } else if ('heldMs' in each) throttle.noteRelease(each.heldMs);
      pass('passedMs' in each ? each.passedMs : 0);
    }
    const rounds = Math.ceil(waiting.size / LIMITS.throttleBurst) + 1;
    for (let round = 0; round < rounds; round++)
      pass(LIMITS.throttleBurst * LIMITS.throttleSlowRefillMs);
    assert.is(throttle.size, 0);
    const burst = Array.from({ length: 2 * LIMITS.throttleBurst }, newMemory);
    // A handler may run several times.
    const admitted = burst.filter(
      (memory) => throttle.tryAdmit(memory) && throttle.tryAdmit(memory),
    );
    assert.is(admitted.length, LIMITS.throttleBurst);
  });
  await fc.assert(property, runs(30));
});

test.run();
