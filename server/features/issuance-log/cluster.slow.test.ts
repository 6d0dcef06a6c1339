// The issuance log of real nodes: votes over HTTP, rows in real databases, and the vote file.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import type { LogStatus } from './schemas.ts';

const LOG = { logFounder: 'a' };

async function loggedOn(member: Member): Promise<readonly string[]> {
  const reader = (member.engine.operator() as OperatorSide).log!;
  const size = (await reader.checkpoint())?.size ?? 0;
  const entries = (await reader.entries(0)).slice(0, size);
  return entries.map(({ serial, entry }) => `${serial} ${Buffer.from(entry).toString('hex')}`);
}

async function serialsOf(member: Member): Promise<number> {
  return (await loggedOn(member)).filter((entry) => !entry.startsWith(' ')).length;
}

async function statusOf(member: Member, query = ''): Promise<LogStatus> {
  return (await (await member.admin(`/admin/log${query}`)).json()) as LogStatus;
}

async function haveLogged(members: readonly Member[], count: number): Promise<void> {
  for (const member of members) {
    await until(
      async () => (await serialsOf(member)) === count,
      () => member.lines.join('\n'),
    );
  }
}

test('nodes agree on a log over HTTP and backfill earlier certificates', () => {
  allowWarnings('shared settings differ between nodes');
  return withMembers(async (start) => {
    const first = await start('a', { gossip: {} });
    const second = await start('b', { gossip: { peers: [first.url] } });
    const client = new AcmeClient();
    await client.register(first);
    await client.certificate([first], 'before.test');
    for (const member of [first, second]) await member.close();

    const a = await start('a', { ...LOG, port: first.port, gossip: {} });
    const b = await start('b', { ...LOG, port: second.port, gossip: { peers: [a.url] } });
    const members = [a, b];
    await client.certificate([b], 'after.test');
    await haveLogged(members, 2);
    assert.equal(await loggedOn(a), await loggedOn(b));

    const { isOn, size, waiting, stopped, voters, certificates } = await statusOf(b, '?find=after');
    assert.equal([isOn, waiting, stopped], [true, 0, null]);
    assert.ok(voters.every(({ url, votes }) => votes && members.some((each) => each.url === url)));
    assert.equal(certificates?.[0]?.names, ['after.test']);
    const index = certificates?.[0]?.place ?? size;
    assert.match((await loggedOn(b))[index]!, new RegExp(`^${certificates?.[0]?.serial} `));
  });
});

test('another node takes over the log as soon as the writer shuts down gracefully', () => {
  return withMembers(async (start) => {
    // A node that waited for the lease to expire would fail this test.
    const ownershipTtlSecs = 3600;
    const a = await start('a', { ...LOG, gossip: { ownershipTtlSecs } });
    const b = await start('b', { ...LOG, gossip: { ownershipTtlSecs, peers: [a.url] } });
    const c = await start('c', { ...LOG, gossip: { ownershipTtlSecs, peers: [a.url, b.url] } });
    const members = [a, b, c];
    const client = new AcmeClient();
    await client.register(a);
    await client.certificate([a], 'before.test');
    await haveLogged(members, 1);
    await until(
      async () => (await statusOf(a)).voters.length === members.length,
      () => a.lines.join('\n'),
    );
    await until(
      async () => (await a.engine.leave()).length === 0,
      () => a.lines.join('\n'),
    );
    await a.close();
    await client.certificate([b], 'after.test');
    await haveLogged([b, c], 2);
    assert.equal(await loggedOn(b), await loggedOn(c));
  });
});

test.run();
