import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Options } from '../plan/options.ts';
import { workloadFor } from './focus.ts';
import { LIMIT_NAMES } from './limits.ts';
import { resolve } from './resolve.ts';
import { OPTIONS, refuseOptions } from './table.ts';

const BUSY = { clients: 16, flowsPerHour: 240, safetySecs: 1200, exchangeTimeoutMs: 10_000 };

test('the liveness phase allows time for a full resync', () => {
  const usual = OPTIONS.livenessSecs.default;
  const quick = resolve(1, { ...BUSY, pageRecords: 1000, delayUs: 1000, lossPpm: 0 });
  assert.is(quick.livenessSecs, usual);
  const slow = resolve(1, { ...BUSY, pageRecords: 3, delayUs: 150_000, lossPpm: 250_000 });
  // 10,240 records on 3,414 pages at 0.3 s each, plus 10 s for every other page, all doubled.
  assert.is(slow.livenessSecs, 31_915);
  assert.is(resolve(1, { ...slow, livenessSecs: 7 }).livenessSecs, 7);
});

test('every seed draws valid options', () => {
  for (let seed = 0; seed < 200; seed++) assert.is(refuseOptions(resolve(seed)), undefined);
});

test('seeds vary every internal limit, unless buggifyPpm is 0', () => {
  const varied = (overrides: Partial<Options>): readonly string[] => {
    const drawn = Array.from({ length: 100 }, (_, seed) => resolve(seed, overrides));
    return LIMIT_NAMES.filter((name) => drawn.some((one) => one[name] !== OPTIONS[name].default));
  };
  assert.equal(varied({}), LIMIT_NAMES);
  assert.equal(varied({ buggifyPpm: 0 }), [
    'sketchWidth',
    'watchedLeases',
    'sweepIntervalMs',
    'sweepCautionMs',
    'pruneStepMs',
    'pruneCheckMs',
    'throttleBurst',
    'throttleRefillMs',
    'throttleSlowRefillMs',
    'throttleQueue',
  ]);
});

test('a seed that lasts for days gets short TTLs instead if its length is given', () => {
  assert.ok(resolve(4).safetySecs > 86_400);
  assert.ok(resolve(4, { safetySecs: 120 }).tombstoneTtlSecs < 120);
});

test('a seed picks the key-value workload only if the given options allow it', () => {
  assert.is(workloadFor(1, { nodes: 5 }), 'kv');
  assert.is(workloadFor(1, { liars: 1 }), 'acme');
  assert.is(workloadFor(1, { focus: 0 }), 'acme');
});

test.run();
