// What `akamu journal forget` and `akamu journal held` refuse, and what they do once confirmed.

import { rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { withHost } from '../ca/testing/host.ts';
import { crlOf, revoke } from './testing/host.ts';
import { filesOf, restore, revokeAfterBackup } from './testing/restore.ts';

test('journal forget needs a confirmation, and a stopped node that has not replayed', () =>
  withHost(async (host) => {
    allowWarnings('the backup is missing changes made', DATA_LOST);
    const serial = await revokeAfterBackup(host);
    assert.match(await host.run('journal forget --yes'), /^1 .*the node is running/);
    await host.stop();
    await restore(host);
    assert.match(await host.run('journal forget'), /^1 .*pass --yes.*forget revocation/);
    assert.match(await host.run('journal forget --yes --dry-run'), /^0 .*nothing was changed/);
    assert.equal(await crlOf(await host.start()), [serial]);
    await host.stop();
    assert.match(await host.run('journal forget --yes'), /^1 .*already replayed/);
    await restore(host);
    assert.match(await host.run('journal forget --yes'), /^0 .*will forget 1 revocation/);
    assert.equal(await crlOf(await host.start()), []);
  }));

test("a rehearsal's withdrawals are held until an operator confirms a choice", () =>
  withHost(async (host) => {
    allowWarnings(
      'the backup is missing changes made',
      'the next start will not apply',
      'this host has no journal of this',
      DATA_LOST,
    );
    const serial = await revokeAfterBackup(host);
    await host.stop();
    rmSync(filesOf(host).journal);
    await restore(host);
    await revoke(await host.start(), serial);
    await host.stop();
    assert.match(await restore(host), /^0 .*will not apply 1 revocation/);
    assert.match(await host.run('journal forget --yes'), /^1 .*will hold 1 revocation/);
    await host.start();
    assert.match(await host.run('journal held'), `revocation: ${serial}`);
    for (const choice of ['apply', 'discard'])
      assert.match(await host.run(`journal held --${choice}`), /^1 .*pass --yes/);
    assert.match(await host.run('journal held --apply --discard --yes'), /^2 .*not both/);
    assert.match(await host.run('journal held other --discard --yes'), /^1 .*no journal with/);
    assert.equal(await crlOf(host.node), []);
    assert.match(await host.run('journal held --apply --yes'), /^0 .*applied 1 revocation/);
    assert.equal(await crlOf(host.node), [serial]);
  }));

test.run();
