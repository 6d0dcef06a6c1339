// dns-persist-01 in the core. Section numbers refer to the draft cited in persistent-record.ts.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_SET_MEMBERS } from '../../../crdt/lattice.ts';
import { formatTime } from '../../../lib/time.ts';
import { Client, type JsonBody, path, type Reply } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { ValidationRequest, ValidationResult } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';

const TYPE = 'dns-persist-01';
const OFFERED: Partial<Policy> = { challengeTypes: ['dns-01', TYPE] };
const HOUR_MS = 3_600_000;

interface Fixture {
  readonly rig: Rig;
  readonly client: Client;
  readonly validations: ValidationRequest[];
  /** The result of the next probes. If undefined, they stay in progress. */
  result: ValidationResult | undefined;
}

function createFixture(policy: Partial<Policy> = {}): Fixture {
  const rig = new Rig({ policy: { ...OFFERED, ...policy } });
  const fixture: Fixture = {
    rig,
    client: Client.registered(rig),
    validations: [],
    result: { ok: true },
  };
  rig.validator = (request) => {
    fixture.validations.push(request);
    return fixture.result;
  };
  return fixture;
}

/** The authorization of a name, and its challenge. */
function pending({ client }: Fixture, name: string): { readonly url: string; readonly at: string } {
  const url = path(client.order([name]).body['authorizations'][0]);
  return { url, at: `${url.replace('authz', 'chall')}/${TYPE}` };
}

const answered = (fixture: Fixture, name: string, payload: JsonBody = {}): Reply => {
  return fixture.client.post(pending(fixture, name).at, payload);
};

test('the challenge is not offered unless it is enabled', () => {
  const client = Client.registered(new Rig());
  const { body } = client.post(
    path(client.order(['a.example']).body['authorizations'][0]),
    undefined,
  );
  assert.not.ok(body['challenges'].some(({ type }: JsonBody) => type === TYPE));
  assert.is('issuerDomainNames' in client.get('/acme/directory').body['meta'], false);
});

test('§3.1, -01 §3.1: the challenge describes the record to publish, for both draft versions', () => {
  const fixture = createFixture({
    cas: [{ ...POLICY.cas[0], caaIdentities: ['CA.example', 'ca.test'] }],
  });
  const { body } = fixture.client.post(pending(fixture, 'a.example').at, undefined);
  const names = ['ca.example', 'ca.test'];
  assert.equal(body['issuerDomainNames'], names);
  assert.equal(body['issuer-domain-names'], names);
  assert.is(body['accounturi'], fixture.client.kid);
  assert.equal(fixture.client.get('/acme/directory').body['meta'].issuerDomainNames, names);
});

test('without CAA identities, the CA is identified by its current and former hostnames', () => {
  const formerBaseUrls = [
    ...['https://old.test:8443/ca', 'https://ca.test:444'],
    ...['http://192.0.2.1', 'http://[::1]', 'http://my_ca'],
  ];
  const fixture = createFixture({ formerBaseUrls });
  answered(fixture, 'a.example');
  assert.equal(fixture.validations[0]!.record!.issuers, ['ca.test', 'old.test']);
  const urls = formerBaseUrls.map((url) => fixture.client.kid.replace('https://ca.test', url));
  assert.equal(fixture.validations[0]!.formerAccountUrls, urls);
});

test('§5.1: wildcard and subdomain authorizations need a record that allows them', () => {
  const fixture = createFixture({ allowsSubdomains: true });
  answered(fixture, 'a.example');
  answered(fixture, '*.a.example');
  const identifier = { type: 'dns', value: 'a.example', subdomainAuthAllowed: true };
  const { body } = fixture.client.post('/acme/new-authz', { identifier });
  const [challenge] = body['challenges'].filter(({ type }: JsonBody) => type === TYPE);
  accepted(fixture.client.post(path(challenge.url), {}));
  assert.equal(
    fixture.validations.map(({ record }) => [record!.domain, record!.isWide]),
    [
      ['a.example', false],
      ['a.example', true],
      ['a.example', true],
    ],
  );
});

test("§6.1: a parent domain's record can validate a name, and only that name", () => {
  const fixture = createFixture({ allowsSubdomains: true });
  accepted(answered(fixture, 'a.b.example', { ancestorDomain: 'b.example' }));
  accepted(answered(fixture, '*.a.b.example', { ancestorDomain: 'b.example' }));
  for (const { record } of fixture.validations) {
    assert.equal([record!.domain, record!.isWide], ['b.example', true]);
  }
  assert.is(fixture.client.order(['a.b.example', '*.a.b.example']).body['status'], 'ready');
  assert.is(fixture.client.order(['c.b.example']).body['status'], 'pending');
});

test('§6.2: a domain that is not an ancestor is malformed, and the challenge stays pending', () => {
  const fixture = createFixture({ allowsSubdomains: true });
  const { at } = pending(fixture, 'a.b.example');
  for (const ancestorDomain of [
    'a.b.example',
    'xb.example',
    'B.example',
    'b.example.',
    '*.b.example',
    7,
  ]) {
    refused(fixture.client.post(at, { ancestorDomain }), 'malformed', /"ancestorDomain"/);
  }
  assert.is(fixture.client.post(at, undefined).body['status'], 'pending');
  assert.is(fixture.validations.length, 0);
  accepted(fixture.client.post(at, { ancestorDomain: 'b.example' }));
});

test('§6.2: using a parent domain is unauthorized unless it may cover subdomains', () => {
  const fixture = createFixture();
  const { at } = pending(fixture, 'a.b.example');
  const reply = fixture.client.post(at, { ancestorDomain: 'b.example' });
  refused(reply, 'unauthorized', /record at _validation-persist\.a\.b\.example/);
  accepted(fixture.client.post(at, {}));
  assert.is(fixture.validations.length, 1);
});

test('§6.2: a name too long for its own record can be validated only through a parent domain', () => {
  const fixture = createFixture({ allowsSubdomains: true });
  const long = `${'a.'.repeat(112)}b.example`;
  assert.is(`_validation-persist.${long}`.length, 253);
  accepted(answered(fixture, long));
  const { at } = pending(fixture, `x${long}`);
  refused(fixture.client.post(at, {}), 'malformed', /too long.*ancestorDomain/);
  accepted(fixture.client.post(at, { ancestorDomain: 'b.example' }));
});

test('§4: the first choice of domain is kept, even after a restart', () => {
  const fixture = createFixture({ allowsSubdomains: true });
  fixture.result = undefined;
  const { at } = pending(fixture, 'a.b.example');
  const chosen = { ancestorDomain: 'b.example' };
  accepted(fixture.client.post(at, chosen));
  accepted(fixture.client.post(at, chosen));
  refused(
    fixture.client.post(at, {}),
    'malformed',
    /already answered with a different "ancestorDomain"/,
  );
  refused(fixture.client.post(at, { ancestorDomain: 'example' }), 'malformed', /already answered/);
  assert.is(fixture.validations.length, 1);
  const { database, metadata } = fixture.rig;
  const policy = { ...OFFERED, allowsSubdomains: true };
  const again = new Rig({ database, metadata, policy, validator: () => undefined });
  assert.equal(again.probes[0]!.request.record, fixture.validations[0]!.record);
});

test('§4.1: the authorization expires with the record, and is not reused in its last minutes', () => {
  const fixture = createFixture();
  const untilMs = fixture.rig.now.wallMs + HOUR_MS;
  fixture.result = { ok: true, untilMs };
  const { body: order } = fixture.client.order(['a.example']);
  fixture.client.prove(order, TYPE);
  const look = (): JsonBody =>
    fixture.client.post(path(order['authorizations'][0]), undefined).body;
  assert.equal([look()['status'], look()['expires']], ['valid', formatTime(untilMs)]);
  fixture.rig.advance(HOUR_MS);
  assert.is(look()['status'], 'expired');
  refused(fixture.client.finalize(order), 'orderNotReady', /invalid/);
  assert.is(fixture.client.order(['a.example']).body['status'], 'pending');
});

test('§4.1: a record that outlasts the authorization changes nothing', () => {
  const fixture = createFixture();
  fixture.result = { ok: true, untilMs: 9e21 };
  const { url, at } = pending(fixture, 'a.example');
  const before = fixture.client.post(url, undefined).body['expires'];
  fixture.client.post(at, {});
  const { body } = fixture.client.post(url, undefined);
  assert.equal([body['status'], body['expires']], ['valid', before]);
});

test("§12.3.1: an expired record is persistExpired, with the server's time", () => {
  const fixture = createFixture({ validationRetryMs: 0 });
  fixture.result = { ok: true, untilMs: fixture.rig.now.wallMs };
  const { at } = pending(fixture, 'a.example');
  fixture.client.post(at, {});
  const { body } = fixture.client.post(at, undefined);
  assert.equal([body['status'], body['error'].status], ['invalid', 403]);
  assert.match(body['error'].type, /:persistExpired$/);
  const now = formatTime(fixture.rig.now.wallMs);
  assert.ok(body['error'].detail.endsWith(`persistUntil is ${now} and the server time is ${now}`));
});

test('§4.1: an auto-renewing order needs a record that lasts as long as the order', () => {
  const fixture = createFixture({
    autoRenewal: { minLifetimeMs: 60_000, maxDurationMs: 1000 * HOUR_MS },
  });
  const inMs = (ms: number): string => formatTime(fixture.rig.now.wallMs + ms);
  const renewal = { 'end-date': inMs(100 * HOUR_MS), lifetime: 3600 };
  const order = (name: string): JsonBody => {
    const { body } = accepted(fixture.client.order([name], { 'auto-renewal': renewal }), 201);
    fixture.client.prove(body, TYPE);
    return body;
  };
  fixture.result = { ok: true, untilMs: fixture.rig.now.wallMs + 2 * HOUR_MS };
  refused(
    fixture.client.finalize(order('a.example')),
    'unauthorized',
    /"a\.example" expires before/,
  );
  fixture.result = { ok: true };
  accepted(fixture.client.finalize(order('b.example')));
});

test("§4.2: an account's former keys are still matched", () => {
  const fixture = createFixture();
  const thumbprints = (): readonly string[] => fixture.validations.at(-1)!.record!.thumbprints;
  answered(fixture, 'a.example');
  const [first] = thumbprints();
  const clients = [fixture.client, new Client(fixture.rig), new Client(fixture.rig)] as const;
  for (const [index, next] of clients.slice(1).entries()) {
    const client = clients[index]!;
    accepted(client.post('/acme/key-change', client.keyChange(next)));
    next.kid = client.kid;
  }
  answered({ ...fixture, client: clients[2] }, 'b.example');
  assert.is(new Set(thumbprints()).size, 3);
  assert.is(thumbprints().indexOf(first!) > 0, true);
});

test('§4.2: further key changes succeed, and never displace an earlier key', () => {
  const fixture = createFixture();
  let { client } = fixture;
  const formerKeysAfter = (changes: number): readonly string[] => {
    for (let n = 0; n < changes; n++) {
      const next = new Client(fixture.rig);
      accepted(client.post('/acme/key-change', client.keyChange(next)));
      next.kid = client.kid;
      client = next;
    }
    answered({ ...fixture, client }, `after-${changes}.example`);
    return fixture.validations.at(-1)!.record!.thumbprints.slice(1);
  };
  const warnings = () => fixture.rig.logs.filter(({ message }) => /earlier keys/.test(message));
  const kept = formerKeysAfter(ACME_LIMITS.formerKeys);
  assert.equal([kept.length, warnings().length], [ACME_LIMITS.formerKeys, 0]);
  assert.equal(formerKeysAfter(MAX_SET_MEMBERS), kept);
  assert.is(warnings().length, MAX_SET_MEMBERS);
});

test('§4.2: validation does not succeed for an account deactivated during the probe', () => {
  const fixture = createFixture();
  fixture.result = undefined;
  answered(fixture, 'a.example');
  accepted(fixture.client.post(path(fixture.client.kid), { status: 'deactivated' }));
  const { authorization, request } = fixture.rig.probes.at(-1)!;
  fixture.rig.submit({ kind: 'validated', authorization, attempt: request, result: { ok: true } });
  const line = fixture.rig.logs.find(({ message }) => message === 'validation failed')!;
  assert.match(String(line.fields['detail']), /no longer valid/);
});

test.run();
