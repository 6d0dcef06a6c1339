import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../lib/limits.ts';
import { type StorageOperation, StorageWatchdog } from './storage-watchdog.ts';

const {
  storageCheckMs: CHECK_MS,
  storageDeadlineMs: DEADLINE_MS,
  storageProbeMs: PROBE_MS,
} = LIMITS;

function setUp() {
  const events: string[] = [];
  const probes: (() => void)[] = [];
  const watchdog = new StorageWatchdog({
    probeStorage: (done) => probes.push(done),
    stalled: (operation) => events.push(operation),
    recovered: () => events.push('recovered'),
  });
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += CHECK_MS) watchdog.check();
  };
  const begin = (operation: StorageOperation) => watchdog.watch(operation, () => {});
  return { events, probes, pass, begin };
}

test('an operation that misses its deadline is reported once', () => {
  const { events, pass, begin } = setUp();
  begin('read');
  pass(DEADLINE_MS);
  assert.equal(events, []);
  pass(CHECK_MS);
  assert.equal(events, ['read']);
  pass(10 * DEADLINE_MS);
  assert.equal(events, ['read']);
});

test('a long queue that keeps moving is not a stall, and needs no probe', () => {
  const { events, probes, pass, begin } = setUp();
  for (const done of Array.from({ length: 10 }, () => begin('commit'))) {
    pass(DEADLINE_MS);
    done();
  }
  assert.equal([events, probes], [[], []]);
});

test('a database that works does not hide a sidecar that hangs', () => {
  const { events, probes, pass, begin } = setUp();
  begin('sidecar');
  for (let ms = 0; ms < 3 * PROBE_MS; ms += CHECK_MS) {
    begin('read')();
    pass(CHECK_MS);
    probes.pop()?.();
  }
  assert.equal(events, ['sidecar']);
});

test('idle storage gets one probe, which has the same deadline', () => {
  const { events, probes, pass } = setUp();
  pass(PROBE_MS + DEADLINE_MS + CHECK_MS);
  assert.equal([events, probes.length], [['commit'], 1]);
});

test('a stall lasts until a probe meets the deadline, so slow storage does not flap', () => {
  const { events, probes, pass, begin } = setUp();
  const done = begin('commit');
  pass(DEADLINE_MS + CHECK_MS);
  done();
  pass(2 * DEADLINE_MS);
  probes.pop()!();
  assert.equal(events, ['commit']);
  pass(CHECK_MS);
  probes.pop()!();
  assert.equal(events, ['commit', 'recovered']);
});

test.run();
