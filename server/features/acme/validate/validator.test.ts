// Properties of every kind of validation: it always ends, in order and within its limits.

import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withHeldTimeouts } from '../../../../io/testing/timeouts.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import {
  ChallengeWorld,
  expectFailure,
  KEY_AUTHORIZATION,
  SHORT,
} from './testing/challenge-world.ts';
import { createValidator } from './validator.ts';

const world = new ChallengeWorld();

test.before(async () => {
  await world.open();
  world.dns.set('good.test', 'A', ['127.0.0.1']);
});
test.after(() => world.close());

test('invalid options are rejected at startup', () => {
  const dnsServers = (server: string) => () =>
    createValidator({ allowPrivateIps: true, dnsServers: [server] });
  for (const server of [
    'dns.example',
    '192.0.2.1:0',
    '192.0.2.1:99999',
    '192.0.2.1:x',
    '[::1',
    '',
  ]) {
    assert.throws(dnsServers(server), /not an IP address with an optional port/, server);
  }
  const overlong = { attemptMs: 60_000 };
  assert.throws(
    () => createValidator({ allowPrivateIps: true, limits: overlong }),
    /an attempt's timeout must not exceed/,
  );
  for (const server of [
    '192.0.2.1',
    '192.0.2.1:5353',
    '[2001:db8::1]:53',
    '2001:db8::1',
    '[::1]',
  ]) {
    dnsServers(server)().close();
  }
});

test('the address policy can change at runtime', async () => {
  const validator = world.validator({ allowPrivateIps: false });
  const request = world.request('http-01', 'good.test');
  expectFailure(
    await validator.validate(request),
    'rejectedIdentifier',
    /no address that is allowed for validation/,
  );
  validator.allowPrivateIps(true);
  assert.equal(await validator.validate(request), { ok: true });
  validator.allowPrivateIps([]);
  expectFailure(
    await validator.validate(request),
    'rejectedIdentifier',
    /no address that is allowed for validation/,
  );
});

test('requests that could smuggle anything are refused before any network access', async () => {
  const validator = world.validator();
  const good = world.request('http-01', 'good.test');
  const cases = [
    { ...good, token: 'a\r\nX: y' },
    { ...good, token: '' },
    { ...good, token: '../../secret' },
    { ...good, identifier: { type: 'dns' as const, value: 'good.test\r\nX: y' } },
    { ...good, identifier: { type: 'dns' as const, value: '*.good.test' } },
    { ...good, identifier: { type: 'ip' as const, value: '127.0.0.1.nip.test' } },
    { ...good, identifier: { type: 'ip' as const, value: '::0001' } },
    { ...good, type: 'constructor' as 'http-01' },
  ];
  const before = world.dns.queries.length;
  for (const request of cases) {
    expectFailure(await validator.validate(request), 'serverInternal', /token|canonical|unknown/);
  }
  assert.is(world.dns.queries.length, before);
});

test('RFC 8555 §8.3: a wildcard cannot be validated with http-01 or tls-alpn-01', async () => {
  for (const type of ['http-01', 'tls-alpn-01'] as const) {
    const result = await world
      .validator()
      .validate(world.request(type, 'good.test', { wildcard: true }));
    expectFailure(result, 'rejectedIdentifier', /wildcard/);
  }
});

test('no addresses, NXDOMAIN and no response are all dns failures', async () => {
  world.dns.set('mailonly.test', 'TXT', ['x']);
  world.dns.misbehave('broken.test', 'SERVFAIL');
  world.dns.misbehave('silent.test', 'silent');
  const validate = (name: string, limits = {}) => {
    return world.validator({ limits }).validate(world.request('http-01', name));
  };
  expectFailure(await validate('mailonly.test'), 'dns', /no A or AAAA record/);
  expectFailure(await validate('absent.test'), 'dns', /NXDOMAIN/);
  expectFailure(await validate('broken.test'), 'dns', /SERVFAIL/);
  expectFailure(
    await validate('silent.test', SHORT),
    'dns',
    /query timed out|timed out after .* looking up A and AAAA/,
  );
});

test('the failed lookup of a single label says that search domains do not apply', async () => {
  const validate = (name: string) => world.validator().validate(world.request('http-01', name));
  world.dns.misbehave('web2', 'SERVFAIL');
  for (const name of ['web1', 'web2'])
    expectFailure(await validate(name), 'dns', /search domains do not apply.*full name.*grant/);
  expectFailure(await validate('web1.test'), 'dns', /\(NXDOMAIN\)$/);
});

test('one family whose lookup fails does not hide the other', async () => {
  world.handler = (_request, response) => response.end(KEY_AUTHORIZATION);
  world.dns.set('half.test', 'A', ['127.0.0.1']);
  world.dns.misbehave('half.test', 'SERVFAIL', 'AAAA');
  const result = await world.validator().validate(world.request('http-01', 'half.test'));
  assert.equal(result, { ok: true });
});

test('RFC 8305 §3: a server that drops queries for one family does not delay the other', async () => {
  world.handler = (_request, response) => response.end(KEY_AUTHORIZATION);
  world.dns.set('old-balancer.test', 'A', ['127.0.0.1']);
  world.dns.misbehave('old-balancer.test', 'silent', 'AAAA');
  // Waiting for both responses would time out.
  const limits = { dnsTimeoutMs: 60_000, attemptMs: 20_000, overallMs: 20_000 };
  const request = world.request('http-01', 'old-balancer.test');
  assert.equal(await world.validator({ limits }).validate(request), { ok: true });
});

test('an unreachable DNS server is a dns failure', async () => {
  const port = await freeStablePort();
  const validator = world.validator({ dnsServers: [`127.0.0.1:${port}`] });
  const result = await validator.validate(world.request('http-01', 'good.test'));
  expectFailure(result, 'dns', /could be reached|in time|gave up/);
});

test('the overall timeout covers all CAA lookup attempts', async () => {
  world.dns.misbehave('mute.test', 'silent');
  const retryDelaysMs = new Array(50).fill(10);
  const limits = { ...SHORT, dnsTimeoutMs: 60_000, overallMs: 500, attemptMs: 200, retryDelaysMs };
  const question = world.request('dns-01', 'mute.test', { caaIdentities: ['ca.test'] });
  const result = await world.validator({ limits }).permit([question]);
  // Three attempts fit at most. On a busy machine the first may use up the time, and is not counted.
  expectFailure(result, 'dns', /timed out after \d+ (?:ms|seconds?) [^(]*(?:\([23] attempts\))?$/);
});

test('a CAA lookup is retried while there is time, and the attempts are counted', async () => {
  world.dns.misbehave('failing.test', 'SERVFAIL');
  const question = world.request('dns-01', 'failing.test', { caaIdentities: ['ca.test'] });
  const result = await world.validator({ limits: { retryDelaysMs: [1, 1] } }).permit([question]);
  expectFailure(result, 'dns', /SERVFAIL.* \(3 attempts\)$/);
});

test('attempts beyond the bound wait, and those beyond the queue are refused', async () => {
  const inside: ServerResponse[] = [];
  let max = 0;
  world.handler = (_request, response) => {
    max = Math.max(max, inside.push(response));
    if (inside.length !== 3) return;
    // A fourth attempt, if there were one, gets a moment to arrive.
    setTimeout(() => {
      for (const each of inside.splice(0)) each.end(KEY_AUTHORIZATION);
    }, 15);
  };
  const validator = world.validator({ limits: { concurrent: 3, queued: 6 } });
  const request = world.request('http-01', '127.0.0.1');
  const results = await Promise.all(Array.from({ length: 12 }, () => validator.validate(request)));
  assert.is(max, 3);
  assert.is(results.filter((result) => result.ok).length, 9);
  for (const result of results.slice(9)) {
    expectFailure(result, 'serverInternal', /too many validations/);
  }
});

test('a validation that pauses before an attempt frees its slot', async () => {
  world.handler = (request, response) => {
    const late = request.headers.host?.startsWith('good.test') ?? false;
    response.statusCode = late ? 404 : 200;
    response.end(KEY_AUTHORIZATION);
  };
  const validator = world.validator({ limits: { concurrent: 1 } });
  await withHeldTimeouts(async (findTimeout) => {
    const late = validator.validate(world.request('http-01', 'good.test', { afterMs: 7_000 }));
    const endPause = await findTimeout(7_000);
    assert.equal(await validator.validate(world.request('http-01', '127.0.0.1')), { ok: true });
    endPause();
    expectFailure(await late, 'incorrectResponse', /404/);
  });
});

test('paused validations are limited, and one over the limit fails permanently', async () => {
  const validator = world.validator({ limits: { paused: 2 } });
  const request = world.request('http-01', '127.0.0.1', { afterMs: 30_000 });
  const pausing = [validator.validate(request), validator.validate(request)];
  const refused = await validator.validate(request);
  expectFailure(refused, 'serverInternal', /too many validations/);
  assert.not('mayPass' in refused);
  validator.close();
  for (const result of await Promise.all(pausing)) {
    expectFailure(result, 'serverInternal', /shutting down/);
  }
});

test('closing ends running, paused and queued validations, and rejects new ones', async () => {
  const silent = createServer();
  world.handler = (_request, response) => void response.writeHead(404).end();
  const limits = { attemptMs: 30_000, overallMs: 60_000, concurrent: 1 };
  const stuck = world.validator({ httpPort: await world.listen(silent), limits });
  const pausing = world.validator({ limits });
  const request = world.request('http-01', '127.0.0.1');
  const later = pausing.validate({ ...request, afterMs: 30_000 });
  const all = [stuck.validate(request), stuck.validate(request), later];
  await once(silent, 'connection');
  stuck.close();
  pausing.close();
  const results = await Promise.race([Promise.all(all), nextTurn()]);
  assert.ok(results, 'all of them end without waiting for a timer');
  for (const result of results) {
    expectFailure(result, 'serverInternal', /shutting down/);
  }
  expectFailure(await stuck.validate(request), 'serverInternal', /shutting down/);
});

test.run();
