// Fast calls in a cluster of real nodes: when there is a key for them, and when a node at one end
// goes down or comes back.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REFUSALS } from '../../../../core/channel/refusal.ts';
import { NODE_ID_HEADER } from '../../../../io/peer/channel/channel.ts';
import { PeerClient } from '../../../../io/peer/https-client.ts';
import { GOSSIP_PATHS, type GossipPathName } from '../../../../io/peer/paths.ts';
import { allowWarnings, NODE_REMOVED } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { Driver } from '../../../driver.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member } from '../../../testing/member.ts';
import { type Start, withMembers } from '../../../testing/members.ts';
import { startTap } from '../../../testing/tap.ts';

async function pair(start: Start): Promise<readonly [Member, Member]> {
  const a = await start('a', { gossip: {} });
  const b = await start('b', { gossip: { peers: [a.url] } });
  return [a, b];
}

test('writes between rounds are pushed by fast call, or sealed if there is no key', async () => {
  await withMembers(async (start, atEnd) => {
    const a = await start('a', { gossip: { intervalSecs: 600 } });
    const tap = await startTap(a.url);
    atEnd(tap.close);
    const b = await start('b', { gossip: { peers: [tap.url], intervalSecs: 600 } });
    const calls = (name: GossipPathName): number => {
      return tap.passed.filter(({ path }) => path === GOSSIP_PATHS[name].path).length;
    };
    const replyCount = (member: Member): number => {
      const [, count] =
        /akamu_core_inputs_total\{kind="asked"\} (\d+)/.exec(member.metrics()) ?? [];
      return Number(count ?? 0);
    };
    /** Writes on b until a push reaches a over this transport. */
    const writeUntil = async (holds: () => boolean): Promise<void> => {
      for (let n = 0; !holds(); n++) {
        assert.ok(n < 20, b.lines.join('\n'));
        const before = replyCount(a);
        await new AcmeClient().register(b);
        await until(
          () => replyCount(a) > before,
          () => a.lines.join('\n'),
        );
      }
    };
    await writeUntil(() => calls('fast') > 0);
    const sealed = calls('sync');
    await writeUntil(() => calls('fast') > 3);
    assert.is(calls('sync'), sealed, 'none of them was sealed');
    const view = b.engine.gossip();
    if (typeof view === 'string') throw new Error(view);
    assert.ok(view.channel.noteBoot(a.node, 'A'.repeat(22)), 'it seems to have started anew');
    await writeUntil(() => calls('sync') > sealed);
    const fast = calls('fast');
    await writeUntil(() => calls('fast') > fast);
  });
});

test('a removed member has its fast calls refused', async () => {
  allowWarnings(NODE_REMOVED, 'message cannot be decrypted');
  await withMembers(async (start) => {
    const [a, b] = await pair(start);
    const client = new PeerClient();
    const status = async (): Promise<number> => {
      const { path, type, timeoutMs, maxBytes } = GOSSIP_PATHS.fast;
      const headers = { 'Content-Type': type, [NODE_ID_HEADER]: b.node };
      const body = Buffer.from('no call');
      return (await client.post({ url: a.url, path, headers, body, timeoutMs, maxBytes })).status;
    };
    assert.is(await status(), REFUSALS.decryption.status);
    const view = a.engine.gossip();
    if (typeof view === 'string') throw new Error(view);
    // What the core reports once the removal notice has been sent.
    view.channel.members({ members: [], removed: [b.node], leaving: [] });
    assert.is(await status(), REFUSALS.removed.status);
    assert.match(a.metrics(), 'akamu_gossip_refusals_total{reason="removed"}');
    await a.logged(/belongs to a removed node/);
    client.close();
  });
});

test('a recovered node causes no badNonce once its peer has reconnected', async () => {
  allowWarnings('request processing failed');
  await withMembers(async (start) => {
    const [a, b] = await pair(start);
    const client = new AcmeClient();
    await client.register(a);
    for (let n = 0; n < 5; n++) await client.certificate([a, b], `before${n}.test`);
    const view = b.engine.gossip();
    if (typeof view === 'string') throw new Error(view);
    (view.driver as Driver).fail(new Error('its thread died'));
    await b.logged(/INFO node: recovered/);
    await b.ready();
    const fresh = new AcmeClient();
    await fresh.register(b);
    for (let n = 0; n < 5; n++) await fresh.certificate([a, b], `anew${n}.test`);
    assert.is(fresh.badNonces, 0);
  });
});

test('the nonces of a node restarted at the same address are accepted', async () => {
  await withMembers(async (start) => {
    const [a, b] = await pair(start);
    const client = new AcmeClient();
    await client.register(a);
    for (let n = 0; n < 5; n++) await client.certificate([a, b], `before${n}.test`);
    const { port } = b;
    await b.close();
    const again = await start('b', { port, gossip: { peers: [a.url] } });
    const fresh = new AcmeClient();
    await fresh.register(again);
    for (let n = 0; n < 5; n++) await fresh.certificate([a, again], `after${n}.test`);
    assert.is(fresh.badNonces, 0);
  });
});

test.run();
