// A node whose database is a copy of another one's, as after a machine was cloned.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DUPLICATE_REASON } from '../../../../core/gossip/members/duplicates.ts';
import { copySqlite } from '../../../../io/store/sql/sqlite-backup.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { withMembers } from '../../../testing/members.ts';

test('a clone does not start while the original is running, and replaces it afterwards', () =>
  withMembers(async (start, _, directory) => {
    const a = await start('a', { gossip: {} });
    await copySqlite(join(directory, 'a.db'), join(directory, 'copy.db'));
    const refused = await start('copy', { gossip: {} }).then(
      () => 'it started',
      (error: Error) => error.message,
    );
    assert.match(refused, `this node is already running at ${a.url}`);
    assert.match(refused, /leave the other copy running.*keep this database/);
    const { node } = a;
    await a.close();
    const successor = await start('copy', { gossip: {} });
    assert.is(successor.node, node);
  }));

test('the old host of a moved node stops, and serves again once it is the only one', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('another node has the same node ID');
    const peer = await start('peer', { gossip: {} });
    const gossip = { peers: [peer.url] };
    const first = await start('old', { gossip });
    await copySqlite(join(directory, 'old.db'), join(directory, 'new.db'));
    await first.close();
    const moved = await start('new', { gossip });
    const before = { gossip: { ...gossip, advertiseUrl: first.url } };
    const old = await start('old', { ...before, waitUntilReady: false });
    await until(
      () => old.engine.unreadyReason === DUPLICATE_REASON,
      () => old.lines.join('\n'),
    );
    assert.is(moved.engine.unreadyReason, undefined);
    await old.logged(/keep this database/);
    await moved.close();
    await old.close();
    await start('old', before);
  }));

test('the old host stops when the new one calls it, even without a peer', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('another node has the same node ID', 'verify_and_open response failed');
    const first = await start('old', { gossip: {} });
    await copySqlite(join(directory, 'old.db'), join(directory, 'new.db'));
    await first.close();
    await start('new', { gossip: { peers: [first.url] }, waitUntilReady: false });
    const old = await start('old', {
      gossip: {},
      port: Number(new URL(first.url).port),
      waitUntilReady: false,
    });
    await until(
      () => old.engine.unreadyReason === DUPLICATE_REASON,
      () => old.lines.join('\n'),
    );
  }));

test.run();
