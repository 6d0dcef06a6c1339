// Request forwarding over real HTTP, next to a node that is leaving or runs an older version.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { refuse } from '../../../../core/channel/refusal.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { OperatorView } from '../../../node/engine.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import { relays, three } from '../../../testing/three-members.ts';

test('a leaving node accepts no forwarded requests, and its peers have all its writes', async () => {
  await withMembers(async (start) => {
    const [a, b] = (await three(start)) as [Member, Member];
    const client = new AcmeClient();
    await client.register(a);
    await client.certificate(() => a, 'last.test');
    // It waits two seconds at most, and then names the peers that still lack records.
    await until(
      async () => (await a.engine.leave()).length === 0,
      () => a.lines.join('\n'),
    );
    assert.is(a.engine.unreadyReason, 'stopping');
    const { records } = b.engine.operator() as Exclude<OperatorView, 'stopped'>;
    assert.is((await records.select({ kind: 'certificate', limit: 9 })).length, 1);
    await client.certificate(() => b, 'next.test');
    assert.equal(Object.keys(relays(b)), ['not taken']);
  });
});

test('an older node gets no forwarded requests, and its nonces are redeemed with it', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const view = b.engine.gossip();
    if (typeof view === 'string') throw new Error(view);
    const { channel } = view;
    const open = channel.openFast.bind(channel);
    channel.openFast = async (header, body) => {
      const request = await open(header, body);
      return request.call.kind === 'relay' ? refuse('decoding', 'invalid call') : request;
    };
    const client = new AcmeClient();
    await client.register(b);
    for (let n = 0; n < 5; n++) await client.certificate([a, b], `n${n}.test`);
    assert.is(client.badNonces, 0);
    assert.equal(relays(a), { 'not understood': 1 });
    assert.match(a.metrics(), /redemptions_total\{outcome="redeemed"\} [1-9]/);
  });
});

test.run();
