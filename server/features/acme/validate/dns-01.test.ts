// dns-01 (RFC 8555 §8.4) against the test DNS server.

import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  ValidationRequest,
  ValidationResult,
} from '../../../../core/features/acme/contract/validation.ts';
import { DnsServer } from '../../../../io/dns/testing/dns-server.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { accountLabel } from './dns-account-01.ts';
import {
  ChallengeWorld,
  expectFailure,
  KEY_AUTHORIZATION,
  SHORT,
} from './testing/challenge-world.ts';

const world = new ChallengeWorld();
const DIGEST = createHash('sha256').update(KEY_AUTHORIZATION).digest('base64url');

test.before(() => world.open());
test.after(() => world.close());

async function run(
  name: string,
  changes: Partial<ValidationRequest> = {},
): Promise<ValidationResult> {
  return await world.validator().validate(world.request('dns-01', name, changes));
}

test('a name without the record fails with NXDOMAIN', async () => {
  expectFailure(
    await run('absent.test'),
    'dns',
    /TXT for _acme-challenge\.absent\.test: .*NXDOMAIN.*negative caching/,
  );
});

test('a name that has only other record types fails with that reason', async () => {
  world.dns.set('_acme-challenge.bare.test', 'A', ['192.0.2.1']);
  expectFailure(
    await run('bare.test'),
    'dns',
    /no TXT record found at _acme-challenge\.bare\.test; .*negative caching/,
  );
});

test('failing, refusing and silent DNS servers are distinguished', async () => {
  world.dns.misbehave('_acme-challenge.servfail.test', 'SERVFAIL');
  world.dns.misbehave('_acme-challenge.refused.test', 'REFUSED');
  world.dns.misbehave('_acme-challenge.silent.test', 'silent');
  expectFailure(await run('servfail.test'), 'dns', /\(SERVFAIL\)$/);
  expectFailure(await run('refused.test'), 'dns', /REFUSED/);
  const silent = await world
    .validator({ limits: SHORT })
    .validate(world.request('dns-01', 'silent.test'));
  expectFailure(silent, 'dns', /query timed out|timed out after .* while looking up TXT/);
});

test('a wrong answer is reported with its digests and TTL, also through a CNAME', async () => {
  const other = 'A'.repeat(43);
  world.dns.set('_acme-challenge.cached.test', 'TXT', [other, 'no digest']);
  world.dns.set('_acme-challenge.to-cached.test', 'CNAME', ['_acme-challenge.cached.test']);
  const label = accountLabel('https://former.test/1');
  world.dns.set(`${label}._acme-challenge.cached.test`, 'TXT', [other]);
  for (const result of [
    await run('cached.test'),
    await run('to-cached.test'),
    await run('cached.test', {
      type: 'dns-account-01',
      formerAccountUrls: ['https://former.test/1'],
    }),
  ]) {
    assert.equal(!result.ok && result.txt, { digests: [other], ttlMs: 300_000 });
    expectFailure(result, 'incorrectResponse', /may have cached this answer \(TTL 5/);
  }
});

test('up to three wrong values are listed, without control characters', async () => {
  world.dns.set('_acme-challenge.wrong.test', 'TXT', [
    'one\u001b[31m',
    'two',
    'three',
    'four',
    'five',
  ]);
  const result = await run('wrong.test');
  expectFailure(
    result,
    'incorrectResponse',
    new RegExp(`expected "${DIGEST}", got "one\\?\\[31m"`),
  );
  expectFailure(result, 'incorrectResponse', /"three" and 2 more/);
});

test('a value that differs in case or padding is wrong', async () => {
  world.dns.set('_acme-challenge.near.test', 'TXT', [
    DIGEST.toLowerCase(),
    `${DIGEST}=`,
    ` ${DIGEST}`,
  ]);
  expectFailure(await run('near.test'), 'incorrectResponse', /has a space/);
});

test('RFC 8738 §7: dns-01 is refused for an IP address', async () => {
  expectFailure(await run('192.0.2.1'), 'rejectedIdentifier', /IP address/);
});

test('RFC 8555 §8.4: the digest at _acme-challenge is found', async () => {
  world.dns.set('_acme-challenge.right.test', 'TXT', [DIGEST]);
  assert.equal(await run('right.test'), { ok: true });
  assert.equal(await run('right.test', { wildcard: true }), { ok: true });
});

test('the digest is found among many values, over TCP when they do not fit', async () => {
  const others = Array.from({ length: 60 }, (_, index) => `${index} ${'x'.repeat(40)}`);
  world.dns.set('_acme-challenge.many.test', 'TXT', [...others, DIGEST]);
  assert.equal(await run('many.test'), { ok: true });
});

test('the strings of one record are joined', async () => {
  world.dns.set('_acme-challenge.split.test', 'TXT', [[DIGEST.slice(0, 10), DIGEST.slice(10)]]);
  assert.equal(await run('split.test'), { ok: true });
});

test('RFC 8555 §8.4: a CNAME leads to another zone', async () => {
  world.dns.set('_acme-challenge.alias.test', 'CNAME', ['target.example']);
  world.dns.set('target.example', 'TXT', [DIGEST]);
  assert.equal(await run('alias.test'), { ok: true });
});

test('up to eight bare CNAMEs from a non-recursive server are followed', async () => {
  const dns = new DnsServer({ followCnames: false });
  const server = await dns.listen();
  const chain = (name: string, length: number): void => {
    for (let i = 0; i < length; i++) {
      const owner = i === 0 ? `_acme-challenge.${name}` : `${i}.${name}`;
      dns.set(owner, 'CNAME', [`${i + 1}.${name}`]);
    }
    dns.set(`${length}.${name}`, 'TXT', [DIGEST]);
  };
  chain('eight.test', 8);
  chain('nine.test', 9);
  dns.set('_acme-challenge.loop.test', 'CNAME', ['_acme-challenge.loop.test']);
  const validator = world.validator({ dnsServers: [server] });
  const validate = (name: string): Promise<ValidationResult> =>
    validator.validate(world.request('dns-01', name));
  assert.equal(await validate('eight.test'), { ok: true });
  expectFailure(await validate('nine.test'), 'dns', /more than 8 CNAMEs/);
  expectFailure(await validate('loop.test'), 'dns', /more than 8 CNAMEs/);
  await dns.close();
});

test('a record that appears late is found by the next attempt: nothing is cached', async () => {
  world.dns.set('_acme-challenge.late.test', 'TXT', ['old']);
  const validator = world.validator();
  const request = world.request('dns-01', 'late.test');
  expectFailure(await validator.validate(request), 'incorrectResponse', /"old"/);
  const next = validator.validate({ ...request, afterMs: 20 });
  world.dns.set('_acme-challenge.late.test', 'TXT', [DIGEST]);
  assert.equal(await next, { ok: true });
});

test("the partner's digest proves a wildcard, but issuewild still denies it", async () => {
  allowWarnings('TOLERATED features/acme/validate/validator.ts');
  const partnerKeyAuthorization = 'other-token.thumbprint';
  const digest = createHash('sha256').update(partnerKeyAuthorization).digest('base64url');
  for (const name of ['pair.test', 'tame.test'])
    world.dns.set(`_acme-challenge.${name}`, 'TXT', [digest]);
  world.dns.set('tame.test', 'CAA', [
    { flags: 0, tag: 'issue', value: 'ca.test' },
    { flags: 0, tag: 'issuewild', value: ';' },
  ]);
  const shared = { wildcard: true, caaIdentities: ['ca.test'], partnerKeyAuthorization };
  expectFailure(await run('pair.test', { wildcard: true }), 'incorrectResponse', /expected/);
  expectFailure(await run('tame.test', shared), 'caa', /tame\.test/);
  assert.equal(await run('tame.test', { ...shared, wildcard: false }), { ok: true });
  assert.equal(await run('pair.test', shared), { ok: true });
});

test.run();
