import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Reader } from '../../../../io/store/reader.ts';
import { assertRunsAgain } from '../../../../io/testing/budget.ts';
import { StatisticsService } from './statistics.ts';

const READER = { rows: async () => [] } as unknown as Reader;

test('each count is cached for its own time, even if its result is falsy', async () => {
  let [nowMs, fast, slow] = [0, 0, 0];
  const cache = new StatisticsService(READER, () => nowMs);
  const [countFast, countSlow] = [async () => fast++, async () => slow++];
  const results: string[] = [];
  for (nowMs of [0, 1_000, 5_000, 60_000]) {
    results.push(`${await cache.get(countFast)} ${await cache.get(countSlow, 60_000)}`);
  }
  assert.equal(results, ['0 0', '0 0', '1 0', '2 1']);
});

test('a count from a clock that was ahead is not used after its correction', async () => {
  let nowMs = 2 ** 40;
  const cache = new StatisticsService(READER, () => nowMs);
  const count = async (_: Reader, atMs: number) => atMs;
  await cache.get(count);
  nowMs = 1_000;
  assert.is(await cache.get(count), 1_000);
});

test('a connection that is slow to open does not make a quick count stale', async () => {
  let nowMs = 0;
  let isOpen = false;
  const rows = async () => {
    if (!isOpen) nowMs += await sleep(500, 500);
    isOpen = true;
    return [];
  };
  const cache = new StatisticsService({ rows } as unknown as Reader, () => nowMs);
  const count = (reader: Reader, atMs: number) => reader.rows('').then(() => atMs);
  await cache.get(count);
  [nowMs, isOpen] = [600_000, false];
  assert.is(await cache.get(count), 600_500);
  nowMs += 5_000;
  assert.is(await cache.get(count), nowMs);
});

test('after any failures, a count runs again, and only once at a time', () =>
  assertRunsAgain((hold) => {
    const service = new StatisticsService(READER, () => 0);
    return () => service.get(hold, 0);
  }));

test.run();
