// Which journals a start holds instead of replaying them. ancestry.slow.test.ts has the clusters.

import { copyFileSync, rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import type { Member } from '../../testing/member.ts';
import {
  crlOf,
  findings,
  issue,
  onHost,
  post,
  revoke,
  withLaterRevocation,
} from './testing/host.ts';

allowWarnings(DATA_LOST, 'held withdrawals discarded', 'journal-held');

const held = async (member: Member) => (await findings(member, 'journal-held')).join();

test(
  "a restore holds the journal of a test restore, and replays only production's",
  onHost(async (start, host) => {
    const first = await start('a');
    const [revoked, valid] = [await issue(first), await issue(first)];
    await host.backUp();
    await revoke(first, revoked!);
    await first.close();
    copyFileSync(`${host.database}.backup`, `${host.database}.copy`);
    const copy = await start('a', { databaseUrl: `sqlite://${host.database}.copy` });
    await revoke(copy, valid!);
    await copy.close();
    host.restore();
    const restored = await start('a');
    assert.equal(await crlOf(restored), [revoked]);
    assert.match(await held(restored), new RegExp(`holds 1 revocation.*${valid}`, 's'));
    await post(restored, '/admin/journal/held/discard');
    assert.is((await findings(restored, 'data-loss')).length, 1, 'the real loss must stay');
    await restored.close();
    host.restore();
    const again = await start('a');
    assert.equal([await crlOf(again), await held(again)], [[revoked], '']);
  }),
);

test(
  'a journal that was held for an empty database is replayed into its own backup',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    rmSync(host.database);
    const gossip = { existingCluster: true };
    await (await start('a', { gossip, waitUntilReady: false })).close();
    host.restore();
    const restored = await start('a', { gossip });
    assert.equal([await crlOf(restored), await held(restored)], [[serial], '']);
  }),
);

test.run();
