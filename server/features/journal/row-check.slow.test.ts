// Lost rows with a large journal, on database servers, in a cluster and together with a restore.

import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MARIADB, POSTGRES, suiteOn } from '../../../io/store/testing/test-database.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import { MAX_BYTES_AT_START } from './row-check.ts';
import { issue, onHost, post, revoke, withLaterRevocation } from './testing/host.ts';
import {
  assertHealthy,
  assertRevoked,
  KEEP,
  lose,
  problemsAfterScrub,
  repairWhileRunning,
} from './testing/rows.ts';

allowWarnings(
  DATA_LOST,
  'database records are missing or corrupted',
  'it was replaced by an older copy',
  'operator-locked',
  'replicas have diverged',
  'request processing failed',
);

async function issueRevoked(member: Member): Promise<string> {
  const serial = await issue(member);
  await revoke(member, serial);
  return serial;
}

function coreOf(member: Member) {
  const view = member.engine.operator();
  assert.ok(view !== 'stopped');
  return view;
}

test(
  'a large journal is checked after the start, and then not again until that is due',
  onHost(async (start, host) => {
    const first = await start('a');
    const serial = await issueRevoked(first);
    await first.close();
    const { journal } = host;
    const [line] = /^.*"certificate".*\n/m.exec(readFileSync(journal, 'utf8'))!;
    appendFileSync(journal, line.repeat(Math.ceil(MAX_BYTES_AT_START / line.length)));
    host.sql(lose('certificate'));
    const second = await start('a');
    assert.not.match(second.lines.join('\n'), 'repairing from the journal');
    await second.checkRows();
    await second.logged(/recovered/);
    await second.ready();
    await assertRevoked(second, serial);
    host.sql(lose('revoked-serial'));
    await second.checkRows();
    assert.is(second.engine.unreadyReason, undefined);
  }),
);

for (const server of [POSTGRES, MARIADB]) {
  suiteOn(server, 'lost rows', (test) => {
    test('an intact database is left alone, and a lost revocation is repaired', async () => {
      const database = await server.create();
      try {
        await withMembers(async (start) => {
          const first = await start('a', { databaseUrl: database.url });
          const serial = await issueRevoked(first);
          await first.close();
          const member = await start('a', { databaseUrl: database.url });
          await assertHealthy(member);
          await database.sql(lose('certificate'));
          await repairWhileRunning(member);
          await assertRevoked(member, serial);
        });
      } finally {
        await database.dispose();
      }
    });
  }).run();
}

test(
  'a cluster node repairs a revocation while its peer is down, and fetches the certificate later',
  onHost(async (start, host) => {
    const peer = await start('b', { gossip: {} });
    const gossip = { peers: [peer.url] };
    const first = await start('a', { gossip });
    const id = await issueRevoked(first);
    const load = async (member: Member, kind: string) =>
      (await coreOf(member).records.load([{ kind, id }]))[0];
    const untilStored = (member: Member) =>
      until(
        async () => (await load(member, 'certificate'))?.fields['status'] === 'revoked',
        () => member.lines.join('\n'),
      );
    await untilStored(peer);
    await Promise.all([first.close(), peer.close()]);
    host.sql(lose('certificate'));
    const second = await start('a', { gossip, port: first.port, waitUntilReady: false });
    assert.ok(await load(second, 'revoked-serial'));
    await start('b', { gossip: {}, port: peer.port });
    await untilStored(second);
    await second.ready();
    await assertRevoked(second, id);
    assert.is(await problemsAfterScrub(second), '');
  }),
);

test(
  'a lost certificate is reported across restarts, until a backup is restored',
  onHost(async (start, host) => {
    const first = await start('a');
    await issue(first);
    await first.close();
    await host.backUp();
    host.sql(lose('certificate'));
    for (let round = 0; round < 2; round++) {
      const member = await start('a');
      assert.match(await problemsAfterScrub(member), /lost some rows/);
      await member.close();
    }
    host.restore();
    await assertHealthy(await start('a'));
  }),
);

test(
  'a replay, and switching gossip on and off, lose no rows',
  onHost(async (start, host) => {
    const first = await start('a');
    await post(first, '/admin/operators', { name: 'jane', role: 'administrator' });
    await host.backUp();
    await issueRevoked(first);
    await post(first, '/admin/operators/jane/token');
    await first.close();
    host.restore();
    const restored = await start('a');
    await post(restored, '/admin/data-loss/accept');
    await assertHealthy(restored);
    await restored.close();
    for (const gossip of [{}, undefined, undefined]) {
      const member = await start('a', { gossip });
      await issueRevoked(member);
      await assertHealthy(member);
      await member.close();
    }
  }),
);

test(
  'a database that goes back under a writing node is one loss, not two',
  onHost(async (start, host) => {
    const member = await start('a');
    host.sql(KEEP);
    await issue(member);
    // Only the rows go back, as if a later write had stored the digest again.
    host.sql(
      `BEGIN; DELETE FROM records; INSERT INTO records SELECT * FROM kept; ${lose('journal.stamp')}; COMMIT`,
    );
    await member.logged(/recovered/);
    await member.ready();
    assert.match(await problemsAfterScrub(member), 'has lost changes made');
    assert.not.match(await problemsAfterScrub(member), 'rows');
  }),
);

for (const hasSecret of [true, false]) {
  test(
    `a replay ${hasSecret ? 'with' : 'without'} the secret's file finds no lost rows in an intact backup`,
    onHost(async (start, host) => {
      const serial = await withLaterRevocation(start, host);
      host.restore();
      if (!hasSecret) rmSync(join(host.folder, 'cluster-secret.pem'));
      const member = await start('a');
      await assertRevoked(member, serial);
      assert.not.match(await problemsAfterScrub(member), 'rows');
    }),
  );
}

test(
  'a replay does not hide the rows that a backup had already lost',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    host.restore();
    host.sql(lose('order'));
    const member = await start('a');
    await assertRevoked(member, serial);
    assert.match(await problemsAfterScrub(member), 'rows');
    await post(member, '/admin/data-loss/accept');
    await member.close();
    await assertHealthy(await start('a'));
  }),
);

test.run();
