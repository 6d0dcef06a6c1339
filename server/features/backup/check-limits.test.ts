// The exact times at which the findings about backups begin and end.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SERVER } from '../../../core/features/acme/records/server-account.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { readSqliteInProcess } from '../../../io/store/testing/in-process-reader.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { configAt, put } from '../../cli/testing/node-directory.ts';
import { ALL_METRICS } from '../../metrics.ts';
import { codesOf } from '../../testing/checks.ts';
import {
  certificateOf,
  createSqlite,
  NOW,
  open,
} from '../certificates/queries/testing/databases.ts';
import { saveBackupTime } from '../installation/backup-time.ts';
import { BACKUP_CHECKS } from './checks.ts';
import { nightlyCheck } from './nightly-check.ts';
import { hostWithTimer } from './testing/timer.ts';

const metrics = createMetrics(ALL_METRICS);
let database: Awaited<ReturnType<typeof open>>;

test.before(async () => {
  database = await open(await createSqlite(), readSqliteInProcess);
});
test.before.each(() => database.clear());
test.after(() => database.close());

function newConfig() {
  const directory = tempDir();
  put({ [`${directory}/akamu.toml`]: `[[ca]]\nkey_file = "${directory}/key.pem"\n` });
  return configAt(`${directory}/akamu.toml`);
}

const config = newConfig();

/** The findings `ageMs` after the last of three backups, which were this far apart. */
async function findingsAt(intervalMs: number, ageMs: number): Promise<string> {
  const load = async () =>
    [0, 1, 2].map((n) => ({ kind: 'notice', fields: { told: NOW - n * intervalMs } }));
  const node = { records: { load } } as object;
  const context = { config, metrics, node, reader: database.reader, nowMs: NOW + ageMs };
  return (await codesOf(BACKUP_CHECKS.slice(1), context)).join();
}

test('a schedule of up to 8 days has stopped after two intervals and 2 days, until day 30', async () => {
  for (const [intervalMs, ageMs, expected] of [
    [DAY_MS, 4 * DAY_MS, ''],
    [DAY_MS, 4 * DAY_MS + 1, 'backups-stopped'],
    [DAY_MS, 30 * DAY_MS - 1, 'backups-stopped'],
    [DAY_MS, 30 * DAY_MS, ''],
    [8 * DAY_MS, 20 * DAY_MS, 'backups-stopped'],
    [8 * DAY_MS + 1, 20 * DAY_MS, ''],
  ] as const) {
    assert.is(await findingsAt(intervalMs, ageMs), expected);
  }
});

function certificate(seq: number, from: number, account = 'ann', revokedMs?: number) {
  const isRevoked = revokedMs !== undefined;
  const record = certificateOf(seq, { names: ['a'], from, to: 9_999, account, isRevoked });
  const revocation = { at: 'stamp', value: { atMs: revokedMs ?? 0, reason: 0 } };
  return { ...record, fields: { ...record.fields, ...(isRevoked && { revocation }) } };
}

test('a backup is old from day 30, if a certificate was issued or revoked after it', async () => {
  for (const [records, expected] of [
    [[certificate(1, 0), certificate(2, 9, SERVER), certificate(3, -9, 'ann', NOW)], ''],
    [[certificate(1, 1)], 'backup-old'],
    [[certificate(1, -9, 'ann', NOW + 1)], 'backup-old'],
    [Array.from({ length: 201 }, (_, at) => certificate(at + 1, -9)), 'backup-old'],
  ] as const) {
    await database.clear();
    await database.write(...records);
    assert.is(await findingsAt(9 * DAY_MS, 30 * DAY_MS - 1), '');
    assert.is(await findingsAt(9 * DAY_MS, 30 * DAY_MS), expected);
  }
});

test('a database in memory gets no advice about backups', async () => {
  assert.equal(await codesOf(BACKUP_CHECKS, { config, metrics, node: {} }), []);
});

test('a nightly backup may be two days old, or a day ahead', async () => {
  const own = newConfig();
  const check = nightlyCheck(hostWithTimer(own.sourceFile).system);
  const savedMs = Date.now() + 9 * DAY_MS;
  saveBackupTime(own, 'data', savedMs);
  const counts = [-DAY_MS - 1, -DAY_MS, 2 * DAY_MS, 2 * DAY_MS + 1].map(async (ageMs) => {
    return (await codesOf([check], { config: own, node: {}, nowMs: savedMs + ageMs })).length;
  });
  assert.equal(await Promise.all(counts), [1, 0, 0, 1]);
});

test.run();
