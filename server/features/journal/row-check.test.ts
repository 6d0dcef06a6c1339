// A single node whose database loses or reverts single rows, while its stamps stay.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import type { Member } from '../../testing/member.ts';
import { issue, onHost, post, revoke } from './testing/host.ts';
import {
  assertHealthy,
  assertRevoked,
  KEEP,
  lose,
  problemsAfterScrub,
  repairWhileRunning,
  revert,
} from './testing/rows.ts';

allowWarnings(
  DATA_LOST,
  'database records are missing or corrupted',
  'login failed',
  'request processing failed',
);

async function statusWith(member: Member, token?: string): Promise<number> {
  const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  return (await fetch(`${member.url}/admin/config`, { headers })).status;
}

for (const [how, damage, isRunning] of [
  ['reverted', revert, false],
  ['lost', lose, true],
] as const) {
  test(
    `a revocation stays in force if its row is ${how} on a ${isRunning ? 'running' : 'stopped'} node`,
    onHost(async (start, host) => {
      let member = await start('a');
      const serial = await issue(member);
      host.sql(KEEP);
      await revoke(member, serial);
      if (!isRunning) await member.close();
      host.sql(damage('certificate'));
      if (isRunning) {
        // The node caches a CRL without the entry.
        await (await fetch(`${member.acmeUrl}/ca/crl`)).arrayBuffer();
        await repairWhileRunning(member);
      } else member = await start('a');
      await assertRevoked(member, serial);
      assert.match(await problemsAfterScrub(member), /lost some rows\n.*journal: 1 revocation/);
      await post(member, '/admin/data-loss/accept');
      await member.close();
      await assertHealthy(await start('a'));
    }),
  );
}

test(
  'a reverted account stays deactivated, and a replaced token stays invalid',
  onHost(async (start, host) => {
    const member = await start('a');
    const client = new AcmeClient();
    await client.register(member);
    const created = await post(member, '/admin/operators', {
      name: 'jane',
      role: 'administrator',
    });
    const { token } = (await created.json()) as { token: string };
    assert.is(await statusWith(member, token), 200);
    host.sql(KEEP);
    await client.post(member, client.kid, { status: 'deactivated' });
    await post(member, '/admin/operators/jane/token');
    host.sql(`${revert('account')}; ${revert('operator')}`);
    await repairWhileRunning(member);
    assert.match(JSON.stringify((await client.post(member, client.kid, {})).body), /deactivated/);
    assert.is(await statusWith(member, token), 401);
  }),
);

test(
  'losing every trace of the operators does not open the admin listener',
  onHost(async (start, host) => {
    const first = await start('a');
    await post(first, '/admin/operators', { name: 'jane', role: 'administrator' });
    await first.close();
    host.sql(
      `${lose('operator')}; ${lose('operator.seen')}; DELETE FROM meta WHERE key LIKE 'manifest/%'`,
    );
    assert.is(await statusWith(await start('a')), 401);
  }),
);

test(
  'a row that is not JSON is reported, and the node keeps serving',
  onHost(async (start, host) => {
    const first = await start('a');
    await issue(first);
    await first.close();
    host.sql("UPDATE records SET fields = '{' WHERE kind = 'order'");
    const second = await start('a');
    assert.match(await problemsAfterScrub(second), /lost some rows/);
    await issue(second);
    assert.not.match(second.lines.join('\n'), /restarting/);
  }),
);

test.run();
