// Running servers notice that they fail their clients.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import { RECOVERY } from '../outcomes/tally.ts';

/** How many of `count` new clients get a certificate. */
async function issue(member: Member, count: number): Promise<number> {
  const attempts = Array.from({ length: count }, async (_, at) => {
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], `host${at}.example.com`);
  });
  return (await Promise.allSettled(attempts)).filter(({ status }) => status === 'fulfilled').length;
}

async function failureOf(member: Member) {
  await member.health.refresh();
  return member.health.findings.find(({ code }) => /^(requests|validations)-failing$/.test(code));
}

test('a node whose validations fail compares itself with its peer, and stays ready', () =>
  withMembers(async (start) => {
    let isBroken = true;
    const a = await start('a', { gossip: {} });
    const b = await start('b', {
      gossip: { peers: [a.url] },
      validate: async () =>
        isBroken ? { ok: false, problem: 'dns', detail: 'no reply' } : { ok: true },
    });
    assert.equal([await issue(a, 3), await issue(b, 3)], [3, 0]);
    await until(
      async () => /fail on b, but pass on another node/.test((await failureOf(b))?.message ?? ''),
      () => 'b must report its validations',
    );
    assert.equal([await failureOf(a), b.engine.unreadyReason], [undefined, undefined]);
    isBroken = false;
    assert.is(await issue(b, RECOVERY), RECOVERY);
    assert.is(await failureOf(b), undefined);
  }));

test('a single node and a cluster node report orders that they cannot sign', async () => {
  allowWarnings('issuance failed');
  for (const gossip of [undefined, {}]) {
    await withMembers(async (start) => {
      const member = await start('a', { gossip });
      const sign = () => {
        throw new Error('the signer is broken');
      };
      Object.assign(member.authority.issuer.key, { sign, signAsync: sign });
      assert.is(await issue(member, 3), 0);
      assert.match((await failureOf(member))!.details![0]!, /^orders failed for 3 .* is broken$/);
    });
  }
});

test('the public listener counts its responses', () =>
  withMembers(async (start) => {
    const member = await start('a');
    const { driver } = member.engine.running!;
    let status = 500;
    driver.request = (_, answered) => {
      answered({ status, headers: [], body: 'broken', route: 'crl' });
      return () => {};
    };
    const fetchCrls = async (count: number): Promise<void> => {
      for (let at = 0; at < count; at++) {
        const headers = { 'User-Agent': `client ${at}` };
        await (await fetch(`${member.acmeUrl}/ca/crl`, { headers })).text();
      }
    };
    await fetchCrls(3);
    assert.match((await failureOf(member))!.details![0]!, /^crl requests .*: 500 broken$/);
    status = 200;
    await fetchCrls(RECOVERY);
    assert.is(await failureOf(member), undefined);
  }));

test('a strict node says that it cannot serve until a second node joins', () =>
  withMembers(async (start) => {
    allowWarnings('cannot replicate an intermediate certificate', 'returning 503');
    const a = await start('a', { gossip: { durability: 'strict' } });
    const isReported = async () => {
      await a.health.refresh();
      return a.health.findings.some(({ code }) => code === 'strict-without-peer');
    };
    assert.equal([await issue(a, 1), await isReported()], [0, true]);
    await start('b', { gossip: { durability: 'strict', peers: [a.url] } });
    await until(
      async () => (await issue(a, 1)) === 1,
      () => 'a must issue',
    );
    assert.not(await isReported());
  }));

test.run();
