import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { withFakeTimers } from '../../../io/testing/fake-timers.ts';
import { certificateOf, HOUR, NOW } from '../certificates/queries/testing/databases.ts';
import { RevocationCache } from './revocation-cache.ts';

const SAMPLE = { names: ['a'], from: -1, to: 1 };

function revoked(seq: number, to = 1): StoredRecord {
  return certificateOf(seq, { ...SAMPLE, to, isRevoked: true });
}

function revokedSerial(seq: number): StoredRecord {
  const fields = { entries: ['other 1000 4'], added: 2000 };
  return { ...revoked(seq), kind: 'revoked-serial', fields };
}

/** Its pages do not change, so they are older than any commit. */
function databaseWith(...records: readonly StoredRecord[]) {
  const database = {
    queries: 0,
    isDown: false,
    select: async ({ kind }: Selection) => {
      database.queries++;
      if (database.isDown) throw new Error('down');
      return records.filter((record) => record.kind === kind);
    },
  };
  return database;
}

/** Who has revoked the serial numbers 1 to 3. */
function issuersIn(cache: RevocationCache): readonly (string | undefined)[] {
  return [1, 2, 3].map((seq) => cache.issuersOf(revoked(seq).id)?.join());
}

test('a failed scan leaves no list, and is reported until a retry succeeds', async () => {
  const database = databaseWith(revoked(1));
  const cache = new RevocationCache(database);
  database.isDown = true;
  await cache.load();
  assert.is(cache.issuersOf('000001'), undefined);
  assert.is(cache.failures[0]?.reason, 'down');
  database.isDown = false;
  cache.refresh();
  await nextTurn();
  assert.equal(issuersIn(cache), ['default', '', '']);
  assert.equal(cache.failures, []);
});

test('the last complete list stays in use until a rescan succeeds', async () => {
  const cache = new RevocationCache(databaseWith(revoked(1)));
  await cache.load();
  const reopened = databaseWith(revoked(2));
  reopened.isDown = true;
  cache.noteReopened(reopened);
  await cache.load();
  assert.equal(issuersIn(cache), ['default', '', '']);
  reopened.isDown = false;
  await cache.load();
  assert.equal(issuersIn(cache), ['default', '', ''], 'a caller must not wait for the retry');
  await nextTurn();
  assert.equal(issuersIn(cache), ['', 'default', '']);
});

test('after a failed rescan, a caller waits again once the database reopens', async () => {
  const cache = new RevocationCache(databaseWith());
  await cache.load();
  cache.noteReopened(Object.assign(databaseWith(), { isDown: true }));
  await cache.load();
  cache.noteReopened(databaseWith(revoked(1)));
  await cache.load();
  assert.equal(issuersIn(cache), ['default', '', '']);
});

test('nothing is read before the list is needed, or after it has loaded', async () => {
  const database = databaseWith(revoked(1), revokedSerial(1));
  const cache = new RevocationCache(databaseWith());
  cache.noteReopened(database);
  cache.refresh();
  assert.is(database.queries, 0);
  await Promise.all([cache.load(), cache.load()]);
  cache.refresh();
  await cache.load();
  assert.is(database.queries, 2);
  assert.equal(issuersIn(cache), ['default,other', '', '']);
});

for (const moment of ['during', 'after']) {
  test(`a commit ${moment} the scan adds, replaces and deletes entries`, async () => {
    const cache = new RevocationCache(databaseWith(revoked(1), revoked(2), revokedSerial(2)));
    const loading = cache.load();
    if (moment === 'after') await loading;
    cache.noteCommit({ records: [certificateOf(1, SAMPLE), revoked(3)], forget: [revoked(2)] });
    if (moment === 'during') assert.is(cache.issuersOf('000003'), undefined);
    await loading;
    assert.equal(issuersIn(cache), ['', 'other', 'default']);
  });
}

test('a caller waits for the new database if it reopens during the scan', async () => {
  const cache = new RevocationCache(databaseWith());
  const loading = cache.load();
  cache.noteReopened(databaseWith(revoked(1)));
  await loading;
  assert.equal(issuersIn(cache), ['default', '', '']);
});

test('a revoked certificate is known until it expires, also after a new scan', async () => {
  let nowMs = NOW;
  const database = databaseWith(revoked(1, 99));
  const [running, started] = [1, 2].map(() => new RevocationCache(database, () => nowMs));
  await running!.load();
  nowMs += 99 * HOUR - 1;
  for (const cache of [running!, started!]) {
    await cache.load();
    assert.is(issuersIn(cache)[0], 'default');
  }
});

test('expired certificates are dropped, and return if the clock was wrong', async () => {
  let nowMs = NOW;
  const database = databaseWith(revoked(1), revoked(2, 99), revokedSerial(3));
  const cache = new RevocationCache(database, () => nowMs);
  await cache.load();
  nowMs += 48 * HOUR;
  cache.refresh();
  assert.equal(issuersIn(cache), ['', 'default', 'other']);
  nowMs = NOW;
  await cache.load();
  assert.equal(issuersIn(cache), ['default', 'default', 'other']);
});

test('a scan that hangs is reported', () =>
  withFakeTimers(async (timers) => {
    const cache = new RevocationCache({ select: () => new Promise(() => {}) });
    const loading = cache.load();
    timers.fire();
    await loading;
    assert.match(cache.failures[0]!.reason, 'not responding');
  }));

test('entries are dropped once a day, a day after they expire, and without a rescan', async () => {
  let nowMs = NOW;
  const database = databaseWith(revoked(1, -1), revoked(2, 0), revoked(3, 1));
  const cache = new RevocationCache(database, () => nowMs);
  for (const [afterMs, expected] of [
    [0, ['default', 'default', 'default']],
    [24 * HOUR - 1, ['default', 'default', 'default']],
    [24 * HOUR, ['', '', 'default']],
    [0, ['', '', 'default']],
  ] as const) {
    nowMs = NOW + afterMs;
    await cache.load();
    assert.equal(issuersIn(cache), expected);
  }
});

test.run();
