// The findings about backups.

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { ALL_METRICS } from '../../metrics.ts';
import { openReader } from '../../node/store.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { codesOf } from '../../testing/checks.ts';
import { configOf } from '../../testing/installation.ts';
import { withMembers } from '../../testing/members.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { saveBackupTime } from '../installation/backup-time.ts';
import { BACKUP_CHECKS } from './checks.ts';
import { noteRestoredBackup } from './last-backup.ts';
import type { RestorePlan } from './restore-plan.ts';

test('a backup counts on every node, until a key or the cluster secret changes', () =>
  withMembers(async (start, _, directory) => {
    const member = await start('a');
    const { authorities, engine, secret } = member;
    const config = configOf(directory);
    const context = {
      config,
      authorities,
      node: engine.operator(),
      secret: secret.current,
      reader: {},
      metrics: createMetrics(ALL_METRICS),
    };
    const found = (change = {}) => codesOf(BACKUP_CHECKS, { ...context, ...change });
    assert.equal(await found(), ['no-backup']);
    saveBackupTime(config, 'keys', Date.now() - 3_600_000);
    assert.equal(await found(), ['no-backup'], 'it is older than the key file');
    saveBackupTime(config, 'keys', Date.now());
    assert.equal(await found(), []);
    const added = { atMs: Date.now() + 1, issuer: { key: { publicKey: { spkiHash: 'new' } } } };
    const renewed = { ...member.authority, successors: [added], history: { successors: [added] } };
    assert.equal(await found({ authorities: new Map([['main', renewed]]) }), ['no-backup']);
    rmSync(join(directory, 'ca/last-backup'));
    assert.equal(await found(), [], 'another node has only the record');
    assert.equal(await found({ secret: { generation: 1 } }), ['no-backup']);
  }));

test('a restored backup counts for the keys that it has written, and for no newer key', () =>
  withMembers(async (start, _, directory) => {
    const member = await start('a');
    const { authorities, engine, secret } = member;
    const config = configOf(directory);
    const context = {
      config,
      authorities,
      node: engine.operator(),
      secret: secret.current,
      reader: {},
    };
    const found = () => codesOf(BACKUP_CHECKS.slice(0, 1), context);
    const saved = { contents: new Map([['main/key', '']]) };
    const plan = {
      config,
      saved,
      backup: { createdMs: Date.now() - DAY_MS },
    } as unknown as RestorePlan;
    await noteRestoredBackup(plan, []);
    assert.equal(await found(), ['no-backup']);
    await noteRestoredBackup(
      plan,
      [...config.ca.map(({ keyFile }) => keyFile), clusterSecretFile(config)].filter(existsSync),
    );
    assert.equal(await found(), []);
  }));

/** Backs up that many days from now, and returns the findings on each of `checkDays`. */
async function findingsAfter(
  backupDays: readonly number[],
  checkDays: readonly number[],
): Promise<readonly string[]> {
  const found: string[] = [];
  await withMembers(async (start, atEnd, directory) => {
    const member = await start('a');
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    const config = configOf(directory);
    const reader = openReader({ ...config.database, url: `sqlite://${directory}/a.db` });
    atEnd(() => reader.close());
    const metrics = createMetrics(ALL_METRICS);
    const context = { config, reader, metrics, node: member.engine.operator() };
    const startMs = Date.now() + 1_000;
    const timeOf = (day: number) => startMs + day * DAY_MS;
    const codesOn = (day: number) => {
      return codesOf(BACKUP_CHECKS.slice(1), { ...context, nowMs: timeOf(day) });
    };
    for (const day of backupDays) {
      saveBackupTime(config, 'data', timeOf(day));
      assert.equal(await codesOn(day), [], 'a backup must end every finding');
    }
    // Another node has only the records.
    rmSync(join(directory, 'ca/last-data-backup'));
    for (const day of checkDays) found.push((await codesOn(day)).join());
    const lastSecs = Math.floor(timeOf(backupDays.at(-1)!) / 1000);
    assert.match(metrics.render(), `akamu_last_backup_timestamp_seconds ${lastSecs}`);
  });
  return found;
}

test('the metric is absent until the time of the last backup is known', () => {
  assert.not.match(createMetrics(ALL_METRICS).render(), /^akamu_last_backup/m);
});

test('nightly backups that stop are a warning, and later only advice', async () => {
  const found = await findingsAfter([-4, -3, -2, -1], [2, 4, 28, 30]);
  assert.equal(found, ['', 'backups-stopped', 'backups-stopped', 'backup-old']);
});

test('weekly backups may miss one run', async () => {
  assert.equal(await findingsAfter([-15, -8, -1], [14, 16]), ['', 'backups-stopped']);
});

test('occasional backups are never a warning', async () => {
  assert.equal(await findingsAfter([-60, -2, -1], [20, 30]), ['', 'backup-old']);
});

test('a CA with nothing new needs no new backup', async () => {
  assert.equal(await findingsAfter([0], [20, 40, 400]), ['', '', '']);
});

test.run();
