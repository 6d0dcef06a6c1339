// The token buckets of the log lines that remote clients can cause.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { RateLimitedLog } from './rate-limited-log.ts';

const RATE = { burst: 3, pauseMs: 10, longestMs: 40, subjects: 3 };
const QUIET_MS = (RATE.burst + 1) * RATE.longestMs;

test('after any events and a quiet time, all are counted in a line, and each burst is whole again', async () => {
  const step = fc.oneof(fc.constantFrom(...'aaabcde'), fc.nat(QUIET_MS));
  const property = fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
    let [nowMs, unwritten] = [0, 0];
    const log = new RateLimitedLog(RATE, () => nowMs);
    const add = (subject: string): boolean => {
      unwritten++;
      return log.add(subject, (count) => (unwritten -= count));
    };
    const wait = (ms: number): void => {
      nowMs += ms;
      log.flush();
    };
    for (const each of steps) typeof each === 'string' ? add(each) : wait(each);
    wait(QUIET_MS);
    assert.is(unwritten, 0, 'every event must be counted exactly once');
    wait(QUIET_MS);
    assert.ok(log.isIdle, 'quiet subjects must be forgotten');
    const lines = [...'abcde'].map((subject) => [...subject.repeat(5)].filter(add).length);
    assert.equal(lines, [3, 3, 3, 3, 0], 'subjects beyond the limit must share one burst');
  });
  await fc.assert(property);
});

test.run();
