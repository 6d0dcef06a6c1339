// A node that was removed while it was down or cut off never serves again, however long it waits.

import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, NODE_REMOVED } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import { INTERVAL_SECS, remove, served } from '../../../testing/removal.ts';
import { withNodes } from '../testing/tapped-nodes.ts';

allowWarnings('a node that was stolen before');

/**
 * The node is notified, and does not serve even after its startup wait. On a busy machine that wait
 * may end before the notice arrives.
 */
async function servesNoMore(member: Member): Promise<void> {
  await until(
    () => /this node was removed from its cluster/.test(member.engine.unreadyReason ?? ''),
    () => `${member.engine.unreadyReason}\n${member.lines.join('\n')}`,
  );
  const lineCount = member.lines.length;
  await sleep(3_000 * INTERVAL_SECS);
  assert.match(member.engine.unreadyReason ?? '', 'removed');
  assert.not.match(member.lines.slice(lineCount).join('\n'), 'node is ready to serve requests');
}

test('a node that was removed while down is notified when it returns, and stops serving', async () => {
  allowWarnings(NODE_REMOVED);
  await withMembers(async (start) => {
    const gossip = { intervalSecs: INTERVAL_SECS };
    const a = await start('a', { gossip });
    const b = await start('b', { gossip: { ...gossip, peers: [a.url] } });
    const c = await start('c', { gossip: { ...gossip, peers: [a.url, b.url] } });
    for (const member of [a, b, c]) {
      await until(
        () => /\nakamu_gossip_members 2\n/.test(member.metrics()),
        () => member.lines.join('\n'),
      );
    }
    await served(c);
    const { node, port } = c;
    await c.close();
    await remove(a, node);
    await until(
      () => /\nakamu_gossip_members 1\n/.test(b.metrics()),
      () => b.lines.join('\n'),
    );
    assert.not.match(a.metrics(), `peer="${node}"`, 'its alerts clear');
    const back = await start('c', {
      port,
      gossip: { ...gossip, peers: [b.url] },
      waitUntilReady: false,
    });
    assert.is(back.node, node);
    await servesNoMore(back);
    await back.close();
    const again = await start('c', {
      port,
      gossip: { ...gossip, peers: [b.url] },
      waitUntilReady: false,
    });
    await servesNoMore(again);
    assert.equal([a.engine.unreadyReason, b.engine.unreadyReason], [undefined, undefined]);
  });
});

test('a removed node is notified by members that it has never met', async () => {
  allowWarnings(NODE_REMOVED);
  await withMembers(async (start) => {
    const gossip = { intervalSecs: INTERVAL_SECS };
    const a = await start('a', { gossip });
    const c = await start('c', { gossip: { ...gossip, peers: [a.url] } });
    await served(c);
    const { node, port } = c;
    await c.close();
    const d = await start('d', { gossip: { ...gossip, peers: [a.url] } });
    await served(d);
    await remove(a, node);
    await until(
      () => /\nakamu_gossip_members 1\n/.test(d.metrics()),
      () => d.lines.join('\n'),
    );
    await a.close();
    const back = await start('c', {
      port,
      gossip: { ...gossip, peers: [d.url] },
      waitUntilReady: false,
    });
    await servesNoMore(back);
    assert.match(d.metrics(), '\nakamu_gossip_members 1\n', 'a, which may come back');
  });
});

for (const hasRekey of [false, true]) {
  test(`a node that was removed while cut off stops without a restart${hasRekey ? ', after a rekey' : ''}`, () =>
    withNodes(2, async (_, a, b) => {
      b.cut = 'all';
      await a.until('miss its peer', async () => (await a.metric('peer_reachable')) === 0);
      await a.run('node', 'remove', b.id, '--force');
      if (hasRekey) await a.rekey();
      assert.ok(await b.server.isReady());
      b.cut = undefined;
      await b.until('name the fix', () => b.server.log().includes('akamu node rejoin'));
      await b.until('stop serving', async () => !(await b.server.isReady()));
      assert.is((await fetch(`${b.server.origin}/acme/new-nonce`)).status, 503);
      assert.ok(await a.server.isReady());
    }));
}

test.run();
