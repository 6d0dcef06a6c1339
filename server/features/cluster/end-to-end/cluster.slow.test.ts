// Nodes of a cluster on loopback: what operators see when they work together, and when they do not.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { freeStablePort, freeStablePorts } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { Driver } from '../../../driver.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member } from '../../../testing/member.ts';
import { receives, serves, withMembers } from '../../../testing/members.ts';
import { startTap } from '../../../testing/tap.ts';

test('a peer that is down is skipped, and found once it is up', async () => {
  await withMembers(async (start) => {
    const port = await freeStablePort();
    const url = `http://127.0.0.1:${port}`;
    const a = await start('a', { gossip: { peers: [url] }, waitUntilReady: false });
    const line = await a.logged(/no KEM key for peer, skipping/);
    assert.match(
      line,
      `INFO gossip: no KEM key for peer, skipping peer="${url}" reason="connection refused"`,
    );
    await start('b', { port, gossip: { peers: [] } });
    await a.logged(/peer introduced itself/);
  });
});

test('new nodes serve after their first contact, whatever names they have for each other', async () => {
  await withMembers(async (start) => {
    const ports = await freeStablePorts(3);
    const launch = (at: number): Promise<Member> => {
      const others = ports.filter((_, other) => other !== at);
      const peers = others.map((port) => `http://localhost:${port}`);
      // No node here can become ready just by waiting for a round.
      return start(`n${at}`, {
        port: ports[at]!,
        gossip: { peers, intervalSecs: 3600 },
        waitUntilReady: false,
      });
    };
    const [a, b] = [await launch(0), await launch(1)];
    for (const member of [a, b]) {
      const isWaiting = () => /remaining peers/.test(member.engine.unreadyReason ?? '');
      await until(isWaiting, () => member.lines.join('\n'));
    }
    const c = await launch(2);
    for (const member of [a, b, c]) {
      await member.logged(/first-contact merge complete/);
      assert.is(member.engine.unreadyReason, undefined);
    }
  });
});

test('a peer that has lost its database rejects the header until it knows the node again', async () => {
  await withMembers(async (start, atEnd) => {
    const b = await start('b', { gossip: {} });
    const fresh = await start('fresh', { gossip: {} });
    const tap = await startTap(b.url);
    atEnd(tap.close);
    const a = await start('a', { gossip: { peers: [tap.url] } });
    await until(
      () => /exchanges_total\{[^}]*outcome="told"\} /.test(a.metrics()),
      () => a.lines.join('\n'),
    );
    tap.aim(fresh.url);
    const line = await a.logged(/header rejected/);
    assert.match(line, `WARN gossip: X-Akamu-Node-Id header rejected by peer peer="${tap.url}"`);
    await fresh.logged(/X-Akamu-Node-Id is not a known node/);
    assert.match(fresh.metrics(), 'akamu_gossip_refusals_total{reason="sender"}');
    const client = new AcmeClient();
    await client.register(a);
    const { url, pem } = await client.certificate([a], 'after.test');
    await receives(client, fresh, url, pem);
  });
});

test('a response modified in transit is not used', async () => {
  await withMembers(async (start, atEnd) => {
    const b = await start('b', { gossip: {} });
    const tap = await startTap(b.url);
    atEnd(tap.close);
    tap.spoil((path, body) => {
      if (!path.endsWith('/sync') || body.length < 100) return body;
      const changed = Buffer.from(body);
      changed[changed.length >> 1]! ^= 1;
      return changed;
    });
    const a = await start('a', { gossip: { peers: [tap.url] }, waitUntilReady: false });
    const line = await a.logged(/verify_and_open/);
    assert.match(line, `WARN gossip: verify_and_open response failed peer="${tap.url}" reason="`);
    await until(() => /peer_reachable\{[^}]*\} 0/.test(a.metrics()), a.metrics);
    tap.spoil(undefined);
    const client = new AcmeClient();
    await client.register(b);
    const { url, pem } = await client.certificate([b], 'mended.test');
    await receives(client, a, url, pem);
  });
});

test('a node of another CA never becomes a member', async () => {
  await withMembers(async (start) => {
    const b = await start('b', { gossip: {} });
    const caDirectory = tempDir();
    const outsider = await start('stranger', {
      caDirectory,
      gossip: { peers: [b.url] },
      waitUntilReady: false,
    });
    await outsider.logged(/no KEM key for peer, skipping/);
    await b.logged(/peer handshake failed authentication/);
    assert.match(b.metrics(), 'akamu_gossip_refusals_total{reason="identity"}');
    assert.match(b.metrics(), '\nakamu_gossip_members 0\n');
  });
});

test('a certificate ordered on one node can be downloaded from the others', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const c = await start('c', { gossip: { peers: [a.url] } });
    const client = new AcmeClient();
    await client.register(a);
    const { url, pem } = await client.certificate([a], 'shared.test');
    for (const member of [b, c]) await receives(client, member, url, pem);
    const patterns = [
      /exchanges_total\{peer="[^"]+",outcome="told"\} [1-9]/,
      new RegExp(`peer_reachable\\{peer="${a.node}"\\} 1\n`),
      new RegExp(`peer_lag_events\\{peer="${a.node}"\\} 0\n`),
      /sealed_bytes_total\{direction="in"\} [1-9]/,
      /sealed_bytes_total\{direction="out"\} [1-9]/,
    ];
    // The download may have been forwarded before the certificate was replicated.
    await until(() => patterns.every((pattern) => pattern.test(b.metrics())), b.metrics);
  });
});

test('every step of an order can go to a different node without a badNonce', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const c = await start('c', { gossip: { peers: [a.url, b.url] } });
    const members = [a, b, c];
    const clients = await Promise.all(
      members.map(async (member) => {
        const client = new AcmeClient();
        await client.register(member);
        return client;
      }),
    );
    for (let n = 0; n < 5; n++) {
      await Promise.all(clients.map((client, i) => client.certificate(members, `c${i}-${n}.test`)));
    }
    assert.equal(
      clients.map(({ badNonces }) => badNonces),
      [0, 0, 0],
    );
    assert.match(a.metrics(), /relays_total\{outcome="relayed"\} [1-9]/);
    assert.match(a.metrics(), /relay_seconds_count [1-9]/);
  });
});

test('a standalone node brings its data into a cluster', async () => {
  await withMembers(async (start) => {
    const alone = await start('a');
    const client = new AcmeClient();
    await client.register(alone);
    const { url, pem } = await client.certificate([alone], 'early.test');
    await alone.close();
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    await receives(client, b, url, pem);
    assert.ok(await serves(client, a, url, pem));
    const diverged = [...a.lines, ...b.lines].filter((line) =>
      line.includes('replicas have diverged'),
    );
    assert.equal(diverged, []);
  });
});

test('a new node logs that it has caught up, in the wording that operators expect', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const client = new AcmeClient();
    await client.register(a);
    await client.certificate([a], 'one.test');
    await client.certificate([a], 'two.test');
    const b = await start('b', { gossip: { peers: [a.url] } });
    const line = await b.logged(/first-contact/);
    assert.is(
      line,
      `INFO gossip: first-contact merge complete peer="${a.url}" ` +
        'accounts=1 orders=2 certificates=2 authorizations=2 cluster_nodes=2',
    );
  });
});

test('a new node that reaches no peer is not ready', async () => {
  await withMembers(async (start) => {
    const port = await freeStablePort();
    const lonely = await start('lonely', {
      gossip: { peers: [`http://127.0.0.1:${port}`] },
      waitUntilReady: false,
    });
    await lonely.logged(/no KEM key/);
    assert.match(lonely.engine.unreadyReason ?? '', 'first sync with a peer');
    await start('b', { port, gossip: {} });
    await lonely.ready();
  });
});

test('a node that fails at runtime restarts and syncs again', async () => {
  allowWarnings('request processing failed');
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const client = new AcmeClient();
    await client.register(b);
    const view = b.engine.gossip();
    if (typeof view === 'string') throw new Error(view);
    (view.driver as Driver).fail(new Error('its thread died'));
    assert.match(b.engine.unreadyReason ?? '', 'an internal component failed; recovering');
    await b.logged(/INFO node: recovered/);
    await b.ready();
    const { url, pem } = await client.certificate([b], 'anew.test');
    await receives(client, a, url, pem);
    assert.ok(b.lines.some((line) => /reason=".*its thread died/.test(line)));
  });
});

test('a reload adds a new peer', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: {} });
    const client = new AcmeClient();
    await client.register(a);
    const { url, pem } = await client.certificate([a], 'reload.test');
    assert.not.ok(await serves(client, b, url, pem));
    a.reload({ gossip: { peers: [b.url] } });
    await receives(client, b, url, pem);
  });
});

test('a node keeps its ID across restarts', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const { node } = a;
    await a.close();
    const again = await start('a', { gossip: {} });
    assert.is(again.node, node);
  });
});

test.run();
