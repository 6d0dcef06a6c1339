// What a running node has on disk at the moment when it responds. Syncs are slow here, so a response
// that does not wait for one overtakes it. durable-writes.test.ts checks each writer on its own.

import { copyFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Disk, withDisk } from '../../io/testing/unsynced.ts';
import { allowWarnings, DATA_LOST } from '../../io/testing/warnings.ts';
import { Host, issue, post, revoke } from '../features/journal/testing/host.ts';
import { type Start, withMembers } from '../testing/members.ts';

allowWarnings('held withdrawals discarded', DATA_LOST);

const SLOW_DISK = { syncMs: 40, databases: /\.db/ };

type Body = (start: Start, host: Host, directory: string) => Promise<void>;

const onHost = (body: Body) => () =>
  withMembers((start, _, directory) => body(start, new Host(directory), directory));

/** The journal's lines after a power cut, the first of which is its header. */
function savedJournal(disk: Disk): string[] {
  const files = Object.entries(disk.afterPowerCut());
  return files.find(([path]) => path.endsWith('.log'))?.[1].split('\n') ?? [];
}

test(
  'a first start saves every file, and a revocation is in the journal and the audit file',
  onHost((start, host, directory) =>
    withDisk(directory, SLOW_DISK, async (disk) => {
      const auditFile = join(directory, 'audit');
      const member = await start('a', { auditFile, logFounder: 'a' });
      const saved = disk.afterPowerCut();
      const needed = [
        'ca/key.pem',
        'a/cluster-secret.pem',
        'a/log-votes',
        `a/${basename(host.journal)}`,
      ];
      assert.equal(
        needed.filter((path) => !saved[path]),
        [],
      );
      const serial = await issue(member);
      await revoke(member, serial);
      assert.match(savedJournal(disk).join(), serial);
      assert.match(disk.afterPowerCut()['audit']!, new RegExp(`revoked.*${serial}`));
      await member.close();
      assert.equal(disk.unsynced(), []);
    }),
  ),
);

test(
  'a replay, a discard and an accepted loss are in the journal before they are reported',
  onHost(async (start, host, directory) => {
    const first = await start('a');
    const [revoked, held] = [await issue(first), await issue(first)];
    await host.backUp();
    await revoke(first, revoked);
    await issue(first);
    await first.close();
    copyFileSync(`${host.database}.backup`, `${host.database}.copy`);
    const copy = await start('a', { databaseUrl: `sqlite://${host.database}.copy` });
    await revoke(copy, held);
    await copy.close();
    host.restore();
    await withDisk(directory, SLOW_DISK, async (disk) => {
      const member = await start('a');
      assert.match(savedJournal(disk).join(), revoked);
      const [header] = savedJournal(disk);
      await post(member, '/admin/journal/held/discard');
      assert.is.not(savedJournal(disk)[0], header, 'a discard must wait for the new header');
      const renames = disk.renames.length;
      await post(member, '/admin/data-loss/accept');
      assert.ok(disk.renames.length > renames, 'an acceptance must wait for the new journal');
      await member.close();
      assert.equal(disk.unsynced(), []);
    });
  }),
);

test(
  'a missing journal is noted by the start, and the note is removed when the loss is accepted',
  onHost(async (start, host, directory) => {
    const first = await start('a');
    await issue(first);
    await first.close();
    rmSync(host.journal);
    await withDisk(directory, SLOW_DISK, async (disk) => {
      const isNoted = () =>
        Object.keys(disk.afterPowerCut()).some((path) => path.endsWith('.missing'));
      const member = await start('a');
      assert.ok(isNoted(), 'the note must be on disk once the node is ready');
      await post(member, '/admin/data-loss/accept');
      assert.not(isNoted(), 'the removal must be on disk');
      await member.close();
    });
  }),
);

test.run();
