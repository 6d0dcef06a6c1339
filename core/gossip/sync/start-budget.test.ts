import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../lib/limits.ts';
import { planStart, type StartBudget } from './start-budget.ts';

const { freeStarts: FREE, startIntervalMs: INTERVAL_MS } = LIMITS;

const time = fc.integer({ min: 0, max: 4_000_000_000_000 });
const budget = fc.record({ creditMs: fc.nat(2 * INTERVAL_MS), atMs: time });

/** The wait of each start, if the clock shows these times. */
function waits(timesMs: readonly number[]): readonly number[] {
  let stored: StartBudget | undefined;
  return timesMs.map((nowMs) => {
    const { waitMs, started } = planStart(stored, nowMs);
    stored = started;
    return waitMs;
  });
}

test('the free starts never wait, whatever the clock does', async () => {
  const property = fc.property(fc.array(time, { maxLength: FREE, size: 'max' }), (timesMs) => {
    return waits(timesMs).every((waitMs) => waitMs === 0);
  });
  await fc.assert(property);
});

test('with a stopped clock, every further start waits one interval', () => {
  const all = waits(Array.from({ length: FREE + 2 }, () => 0));
  assert.equal(all.slice(FREE - 1), [0, INTERVAL_MS, INTERVAL_MS]);
});

test('no wait is longer than one interval, whatever the clock does', async () => {
  const property = fc.property(budget, time, (stored, nowMs) => {
    const { waitMs, started } = planStart(stored, nowMs);
    return waitMs >= 0 && waitMs <= INTERVAL_MS && started.creditMs >= 0;
  });
  await fc.assert(property);
});

test('a process that is killed while waiting keeps credit for the time waited', async () => {
  const property = fc.property(budget, time, fc.nat(INTERVAL_MS), (stored, nowMs, passedMs) => {
    const { waitMs, waiting } = planStart(stored, nowMs);
    assert.is(planStart(waiting, nowMs + passedMs).waitMs, Math.max(0, waitMs - passedMs));
  });
  await fc.assert(property);
});

test('beyond the free starts, a node starts at most once per interval', async () => {
  const attempt = fc.record({ gapMs: fc.nat(INTERVAL_MS / 10), isKilledWaiting: fc.boolean() });
  const attempts = fc.array(attempt, { minLength: 2 * FREE, maxLength: 4 * FREE });
  const property = fc.property(time, time, attempts, (lastStartMs, idleMs, crashLoop) => {
    const beganMs = lastStartMs + idleMs;
    let stored = planStart(undefined, lastStartMs).started;
    let nowMs = beganMs;
    let starts = 0;
    for (const { gapMs, isKilledWaiting } of crashLoop) {
      nowMs += gapMs;
      const { waitMs, waiting, started } = planStart(stored, nowMs);
      stored = waiting;
      if (waitMs > 0 && isKilledWaiting) continue;
      [stored, nowMs, starts] = [started, nowMs + waitMs, starts + 1];
      assert.ok(starts <= FREE + (nowMs - beganMs) / INTERVAL_MS);
    }
  });
  await fc.assert(property);
});

test.run();
