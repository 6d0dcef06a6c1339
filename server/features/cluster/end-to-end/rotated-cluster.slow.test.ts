// Key rotation under load, and in each combination of downtime, restored databases and who calls whom.

import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../../io/testing/warnings.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import { descriptorOf, exchange, rotate } from '../../../testing/rotation.ts';

allowWarnings(
  'audit log forked after a restore',
  'message cannot be decrypted',
  DATA_LOST,
  'verify_and_open response failed',
);

/** Messages a node has refused, by reason. */
function refusals(member: Member): readonly string[] {
  return member.metrics().match(/^akamu_gossip_refusals_total\{.*$/gm) ?? [];
}

test('a peer that has only a retired key reconnects, if both nodes know each other', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const c = await start('c', { gossip: { peers: [a.url] } });
    await exchange(b, c, 'before');
    const ports = [b.port, c.port];
    await b.close();
    await rotate(c);
    await rotate(c);
    // Neither b nor c lists the other, and the node that they do list is gone.
    await a.close();
    await c.close();
    const again = { gossip: { peers: [a.url] } };
    const [newB, newC] = [
      await start('b', { port: ports[0]!, ...again }),
      await start('c', { port: ports[1]!, ...again }),
    ];
    await exchange(newB, newC, 'after');
  });
});

test('the cluster keeps working while one node rotates, and clients see no errors', async () => {
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const c = await start('c', { gossip: { peers: [a.url, b.url] } });
    a.reload({ gossip: { peers: [b.url, c.url] } });
    const members = [a, b, c];
    const before = members.map(refusals);
    let isOver = false;
    const clients = await Promise.all(
      members.map(async (member) => {
        const client = new AcmeClient();
        await client.register(member);
        return client;
      }),
    );
    const load = clients.map(async (client, i) => {
      for (let n = 0; !isOver; n++) await client.certificate(members, `c${i}-${n}.test`);
    });
    const id = a.node;
    const kems = new Set<string>([descriptorOf(a).kem]);
    for (let n = 0; n < 4; n++) {
      kems.add(await rotate(a));
      await sleep(200);
    }
    isOver = true;
    await Promise.all(load);
    assert.is(kems.size, 5);
    assert.is(a.node, id);
    assert.equal(
      clients.map(({ badNonces }) => badNonces),
      [0, 0, 0],
    );
    await exchange(a, b, 'b');
    await exchange(a, c, 'c');
    assert.equal(members.map(refusals), before, 'nothing was refused by anybody');
    const line = `INFO gossip: node KEM key rotated node="${id}" by="local operator" node_name="a"`;
    assert.is(a.lines.filter((each) => each === line).length, 4);
    for (const peer of [b, c]) {
      await peer.logged(new RegExp(`INFO gossip: peer rotated its KEM key peer="${id}"`));
    }
  });
});

for (const caller of ['the one that was away', 'the one that rotated'] as const) {
  test(`a node that was down during two rotations reconnects: ${caller} calls`, async () => {
    await withMembers(async (start) => {
      const isAwayCaller = caller === 'the one that was away';
      const a = await start('a', { gossip: {} });
      const b = await start('b', { gossip: { peers: isAwayCaller ? [a.url] : [] } });
      if (!isAwayCaller) a.reload({ gossip: { peers: [b.url] } });
      await exchange(a, b, 'before');
      const { port } = b;
      await b.close();
      for (let n = 0; n < 2; n++) await rotate(a);
      const back = await start('b', {
        port,
        gossip: { peers: isAwayCaller ? [a.url] : [] },
      });
      await exchange(a, back, 'after');
      await back.logged(/peer rotated its KEM key/);
    });
  });
}

for (const caller of ['it calls', 'it is called'] as const) {
  test(`a node whose database is older than its last rotation gets another key: ${caller}`, async () => {
    await withMembers(async (start, _, directory) => {
      const a = await start('a', { gossip: {} });
      const b = await start('b', { gossip: { peers: [a.url] } });
      await exchange(a, b, 'before');
      const { port } = a;
      await a.close();
      const [file, backup] = [join(directory, 'a.db'), join(directory, 'backup.db')];
      copyFileSync(file, backup);
      const rotated = await start('a', { port, gossip: {} });
      await exchange(rotated, b, 'between');
      await rotate(rotated);
      await b.logged(/peer rotated its KEM key/);
      await rotated.close();
      copyFileSync(backup, file);
      const peers = caller === 'it calls' ? [b.url] : [];
      const restored = await start('a', { port, gossip: { peers } });
      await restored.logged(/the database predates this node's latest KEM key/);
      await exchange(restored, b, 'after');
    });
  });
}

test.run();
