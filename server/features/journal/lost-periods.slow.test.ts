// What a revocation by filter says after a restore, on that node and on its peers.

import { rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Member } from '../../testing/member.ts';
import { withHost } from '../ca/testing/host.ts';
import { issue, onHost, post, problemsAfterSync } from './testing/host.ts';
import { filesOf, restore } from './testing/restore.ts';

allowWarnings(
  'may be incomplete',
  'the backup is missing changes made',
  'the backup is missing',
  'this host has no journal of this',
  'journal-replaced',
  DATA_LOST,
);

const REVOKE = 'cert revoke --yes --exact-name';
const WARNING =
  /a restore may have lost certificates that were issued between .* --without-certificate/;
const WARNING_ON_A_PAGE = new RegExp(WARNING, 's');

async function countPeriods(member: Member): Promise<number> {
  const response = await member.admin('/admin/certs');
  assert.is(response.status, 200);
  return ((await response.json()) as { lostPeriods?: object[] }).lostPeriods?.length ?? 0;
}

for (const what of ['the database', 'an empty host']) {
  test(`after a restore of ${what}, a revocation by name warns, even once the loss is accepted`, () =>
    withHost(async (host) => {
      await issue(await host.start());
      assert.not.match(await host.run(`${REVOKE} a.test --dry-run --json`), /restore|lostPeriods/);
      assert.match(await host.run(`backup ${host.path('night')}`), /^0/);
      await issue(host.node);
      await host.stop();
      if (what === 'an empty host') rmSync(filesOf(host).journal);
      const advice = await restore(host);
      assert.is(
        /before you start the node, copy every CA's/.test(advice),
        what === 'an empty host',
      );
      await host.start();
      assert.match(await host.run(`${REVOKE} a.test --dry-run`), WARNING);
      assert.match(await host.run('node accept-loss --yes'), /^0/);
      await host.stop();
      await host.start();
      assert.match(await host.run(`${REVOKE} a.test --dry-run --json`), /^0 .*"lostPeriods"/);
      for (const page of ['revoke', 'recall']) {
        const preview = await host.node.admin(`/admin/ui/${page}?exactName=a.test&reason=4`);
        assert.match(await preview.text(), WARNING_ON_A_PAGE);
      }
      assert.match(await host.run('recall start --as r --yes --exact-name a.test'), WARNING);
      assert.match(await host.run(`${REVOKE} a.test`), /^0 .*1 certificate revoked, but any that/);
      assert.match(await host.run(`${REVOKE} a.test --json`), /^0 .*nothing to.*"lostPeriods"/);
      assert.match(await host.run(`${REVOKE} unknown.test`), WARNING);
      assert.match(await host.run('cert revoke --yes --account unknown'), WARNING);
    }));

  test(
    `a peer that kept running fills the gap after a restore of ${what}`,
    onHost(async (start, host) => {
      const b = await start('b', { gossip: {} });
      const first = await start('a', { gossip: { peers: [b.url] } });
      await host.backUp();
      await issue(first);
      await first.engine.leave();
      await first.close();
      if (what === 'an empty host') rmSync(host.journal);
      host.restore();
      const a = await start('a', { gossip: { peers: [b.url] }, port: first.port });
      assert.equal([await countPeriods(a), await countPeriods(b)], [0, 0]);
      await b.close();
      await post(a, '/admin/data-loss/accept');
      assert.is(await countPeriods(a), 0);
    }),
  );
}

test(
  'a peer that joins after the restore fills no gap, and reports the period too',
  onHost(async (start, host) => {
    const first = await start('a', { gossip: {} });
    await host.backUp();
    await issue(first);
    await first.close();
    rmSync(host.journal);
    host.restore();
    const a = await start('a', { gossip: {}, port: first.port });
    const b = await start('b', { gossip: { peers: [a.url] } });
    await problemsAfterSync(a);
    await until(
      async () => (await countPeriods(b)) === 1,
      () => 'the peer must report the period',
    );
    await post(a, '/admin/data-loss/accept');
    assert.is(await countPeriods(a), 1);
  }),
);

test.run();
