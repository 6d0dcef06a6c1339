import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ATTEMPT } from '../../../testing/attempt.ts';
import { Client, path } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { ValidationRequest, ValidationResult } from '../contract/validation.ts';

interface Fixture {
  readonly rig: Rig;
  readonly client: Client;
  readonly authorization: string;
  readonly validations: ValidationRequest[];
  challenge(type: string): string;
}

/** A pending authorization. Probes are recorded and stay in progress. */
function createFixture(name = 'a.example.com', policy: Partial<typeof POLICY> = {}): Fixture {
  const rig = new Rig({ policy });
  const client = Client.registered(rig);
  const validations: ValidationRequest[] = [];
  rig.validator = (request) => {
    validations.push(request);
    return undefined;
  };
  const authorization = path(client.order([name]).body['authorizations'][0]);
  const challenge = (type: string): string => `${authorization.replace('authz', 'chall')}/${type}`;
  return { rig, client, authorization, validations, challenge };
}

function conclude({ rig }: Fixture, result: ValidationResult): void {
  const { authorization, request } = rig.probes.at(-1)!;
  rig.submit({ kind: 'validated', authorization, attempt: request, result });
}

const status = ({ client, challenge }: Fixture, type = 'http-01'): string => {
  return client.post(challenge(type), undefined).body['status'];
};

test('RFC 8555 §7.5.1: a challenge that does not exist is 404', () => {
  const { client, challenge } = createFixture();
  for (const type of ['dns-02', 'HTTP-01', 'toString', 'status', 'made']) {
    refused(client.post(challenge(type), {}), 'malformed', /challenge not found/, 404);
  }
  const target = '/acme/chall/none/http-01';
  refused(client.post(target, {}), 'malformed', /authorization not found/, 404);
});

test('RFC 8555 §8: a wildcard has no http-01 challenge, whatever its URL', () => {
  const { client, challenge, validations } = createFixture('*.example.com');
  refused(client.post(challenge('http-01'), {}), 'malformed', /challenge not found/, 404);
  refused(client.post(challenge('tls-alpn-01'), {}), 'malformed', /challenge not found/, 404);
  assert.is(validations.length, 0);
});

test('RFC 8555 §7.5.1: the challenge of another account is refused and not probed', () => {
  const { rig, challenge, validations } = createFixture();
  const other = Client.registered(rig);
  refused(other.post(challenge('http-01'), {}), 'unauthorized', /another account/);
  assert.is(validations.length, 0);
});

test('RFC 8555 §7.5.1: POST-as-GET reads a challenge without starting validation', () => {
  const fixture = createFixture();
  const reply = accepted(fixture.client.post(fixture.challenge('http-01'), undefined));
  assert.is(reply.body['status'], 'pending');
  assert.is(fixture.validations.length, 0);
});

test('RFC 8555 §7.5.1: an empty object starts validation, and returns Location and the authorization link', () => {
  const fixture = createFixture();
  const reply = accepted(fixture.client.post(fixture.challenge('http-01'), {}));
  // The Ruby gem acme-client polls only while it reads this.
  assert.is(reply.body['status'], 'pending');
  assert.is(reply.header('location'), `https://ca.test${fixture.challenge('http-01')}`);
  assert.is(reply.body['url'], reply.header('location'));
  assert.ok(reply.links.includes(`<https://ca.test${fixture.authorization}>;rel="up"`));
  assert.is(reply.header('retry-after'), '1');
  assert.is(fixture.validations.length, 1);
});

test('RFC 8555 §7.5.1: extra members from the client are ignored', () => {
  const fixture = createFixture();
  const payload = { keyAuthorization: 'old', type: 'dns-01', resource: 'challenge' };
  accepted(fixture.client.post(fixture.challenge('http-01'), payload));
  assert.is(fixture.validations[0]!.type, 'http-01');
});

test('RFC 8555 §8.1: the validator receives the name, token, key authorization and account', () => {
  const fixture = createFixture('*.example.com', {
    cas: [{ ...POLICY.cas[0], caaIdentities: ['ca.example'] }],
  });
  fixture.client.post(fixture.challenge('dns-01'), {});
  const { token, keyAuthorization, ...rest } = fixture.validations[0]!;
  assert.equal(rest, {
    type: 'dns-01',
    identifier: { type: 'dns', value: 'example.com' },
    wildcard: true,
    accountUrl: fixture.client.kid,
    caaIdentities: ['ca.example'],
    sinceMonoMs: fixture.rig.now.monoMs,
    afterMs: 0,
  });
  const { body } = fixture.client.post(fixture.challenge('dns-01'), undefined);
  assert.is(token, body['token']);
  assert.match(keyAuthorization, new RegExp(`^${token}\\.[A-Za-z0-9_-]{43}$`));
});

test('RFC 8555 §8.2: responding again during validation does not start another probe', () => {
  const fixture = createFixture();
  for (let i = 0; i < 3; i++) accepted(fixture.client.post(fixture.challenge('http-01'), {}));
  assert.is(fixture.validations.length, 1);
});

test('RFC 8555 §7.5.1: a second challenge is rejected while one is being validated', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  const reply = fixture.client.post(fixture.challenge('dns-01'), {});
  refused(reply, 'malformed', /http-01 challenge .* is already being validated/);
  assert.is(fixture.validations.length, 1);
});

test('RFC 8555 §7.1.6: a probe that succeeds makes challenge and authorization valid', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  conclude(fixture, { ok: true });
  const { body } = fixture.client.post(fixture.challenge('http-01'), undefined);
  assert.is(body['status'], 'valid');
  assert.match(body['validated'], /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/);
  assert.is(fixture.client.post(fixture.authorization, undefined).body['status'], 'valid');
  accepted(fixture.client.post(fixture.challenge('http-01'), {}));
  assert.is(fixture.validations.length, 1);
});

test('a failed dns-account-01 challenge is invalid, and its stored status does not say so', () => {
  const fixture = createFixture('a.example.com', { challengeTypes: ['http-01', 'dns-account-01'] });
  fixture.client.post(fixture.challenge('dns-account-01'), {});
  conclude(fixture, { ok: false, problem: 'unauthorized', detail: 'no TXT record' });
  assert.equal([status(fixture, 'dns-account-01'), status(fixture)], ['invalid', 'pending']);
  const { fields } = [...fixture.rig.database.values()].find(
    ({ kind }) => kind === 'authorization',
  )!;
  // A format 2 node would merge `invalid` and `processing` to `processing`.
  assert.equal([fields['dns-account-01'], fields['failed']], ['processing', ['dns-account-01']]);
});

test('RFC 8555 §7.1.6: a failed probe makes both permanently invalid, and records the error', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  conclude(fixture, { ok: false, problem: 'incorrectResponse', detail: 'saw "x" at http://a/' });
  const { body } = fixture.client.post(fixture.challenge('http-01'), undefined);
  assert.equal(body['error'], {
    type: 'urn:ietf:params:acme:error:incorrectResponse',
    detail: 'saw "x" at http://a/',
    status: 403,
  });
  assert.is(fixture.client.post(fixture.authorization, undefined).body['status'], 'invalid');
  assert.is(
    accepted(fixture.client.post(fixture.challenge('http-01'), {})).body['status'],
    'invalid',
  );
  const other = fixture.client.post(fixture.challenge('dns-01'), {});
  refused(other, 'malformed', /authorization is invalid; create a new order/);
  assert.is(fixture.validations.length, 1);
});

test('RFC 8555 §7.1.6: the first result wins, and later or unrelated results are ignored', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  const { authorization } = fixture.rig.probes[0]!;
  const failure = { ok: false, problem: 'dns', detail: 'late' } as const;
  const attempt = { ...ATTEMPT, type: 'dns-01' } as const;
  fixture.rig.submit({ kind: 'validated', authorization, attempt, result: failure });
  fixture.rig.submit({ kind: 'validated', authorization: 'gone', attempt, result: failure });
  assert.is(status(fixture), 'pending');
  conclude(fixture, { ok: true });
  conclude(fixture, failure);
  assert.is(status(fixture), 'valid');
});

test('RFC 8555 §7.1.6: challenges of a decided or expired authorization cannot be answered', () => {
  const fixture = createFixture();
  fixture.rig.advance(86_400_000);
  const reply = fixture.client.post(fixture.challenge('http-01'), {});
  refused(reply, 'malformed', /authorization is expired; create a new order/);
  const second = createFixture();
  second.client.post(second.authorization, { status: 'deactivated' });
  const late = second.client.post(second.challenge('http-01'), {});
  refused(late, 'malformed', /authorization is deactivated/);
  assert.equal([...fixture.validations, ...second.validations], []);
});

test('RFC 8555 §7.1.6: a result that arrives after expiry has no effect', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  fixture.rig.advance(86_400_000);
  conclude(fixture, { ok: true });
  assert.is(fixture.client.post(fixture.authorization, undefined).body['status'], 'expired');
  assert.is(fixture.client.order(['a.example.com']).body['status'], 'pending');
});

const NOT_YET = { ok: false, problem: 'dns', detail: 'no such name', mayPass: true } as const;

/** Fails every attempt immediately until `untilMs`. Returns the elapsed time and the result. */
function retried(
  fixture: Fixture,
  untilMs: number,
): { readonly ms: number; readonly attempts: number } {
  const { rig, validations } = fixture;
  const startMs = rig.now.monoMs;
  fixture.client.post(fixture.challenge('http-01'), {});
  for (let done = 0; done < validations.length; done++) {
    rig.advance(validations[done]!.afterMs);
    conclude(fixture, rig.now.monoMs < startMs + untilMs ? NOT_YET : { ok: true });
  }
  return { ms: rig.now.monoMs - startMs, attempts: validations.length };
}

test('RFC 8555 §8.2: a proof published after 30 seconds is found, and an immediate one is found quickly', () => {
  for (const [lateMs, foundMs] of [
    [400, 500],
    [3_000, 3_500],
    [8_000, 15_500],
    [30_000, 35_500],
  ] as const) {
    const fixture = createFixture();
    assert.is(retried(fixture, lateMs).ms, foundMs);
    assert.is(status(fixture), 'valid');
  }
});

test('RFC 8555 §8.2: a proof that never appears fails within a minute, with the last error', () => {
  const fixture = createFixture();
  assert.equal(retried(fixture, Number.POSITIVE_INFINITY), { ms: 55_500, attempts: 10 });
  const { body } = fixture.client.post(fixture.challenge('http-01'), undefined);
  assert.equal([body['status'], body['error'].detail], ['invalid', 'no such name (10 attempts)']);
});

test('restarts do not extend the retry period', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  let { rig } = fixture;
  let attempts = 0;
  for (; rig.probes.length > 0 && attempts < 50; attempts++) {
    const { authorization, request } = rig.probes.at(-1)!;
    rig.submit({ kind: 'validated', authorization, attempt: request, result: NOT_YET });
    const { database, metadata } = rig;
    rig = new Rig({ database, metadata, validator: () => undefined });
  }
  assert.is(attempts, 10);
});

test('the retry period of a challenge is configurable', () => {
  const once = createFixture('a.example.com', { validationRetryMs: 0 });
  assert.is(retried(once, 1).attempts, 1);
  assert.is(status(once), 'invalid');
  const patient = createFixture('a.example.com', { validationRetryMs: 600_000 });
  assert.is(retried(patient, 500_000).ms, 505_500);
});

test('RFC 8555 §8.2: each failed attempt shows its error and when the next attempt will finish', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  for (const wait of ['1', '1', '2', '4', '8', '10', '10']) {
    conclude(fixture, NOT_YET);
    const { body, header } = fixture.client.post(fixture.challenge('http-01'), undefined);
    assert.equal([body['status'], body['error'].detail], ['pending', 'no such name']);
    assert.is(header('retry-after'), wait);
    assert.is(fixture.client.post(fixture.challenge('dns-01'), undefined).body['error'], undefined);
  }
  conclude(fixture, { ok: true });
  assert.is(fixture.client.post(fixture.challenge('http-01'), undefined).body['error'], undefined);
});

test('retries stop when the client deactivates the authorization', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  accepted(fixture.client.post(fixture.authorization, { status: 'deactivated' }));
  conclude(fixture, NOT_YET);
  assert.is(fixture.validations.length, 1);
});

test('retries use the key that the client responded with, even after a key change', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  const next = new Client(fixture.rig);
  accepted(fixture.client.post('/acme/key-change', fixture.client.keyChange(next)));
  conclude(fixture, NOT_YET);
  assert.is(fixture.validations[1]!.keyAuthorization, fixture.validations[0]!.keyAuthorization);
});

test('the probe log line names what was probed and why it failed', () => {
  const fixture = createFixture();
  fixture.client.post(fixture.challenge('http-01'), {});
  conclude(fixture, { ok: false, problem: 'connection', detail: 'refused' });
  const line = fixture.rig.logs.find(({ message }) => message === 'validation failed')!;
  const { name, type, problem, detail } = line.fields;
  assert.equal(
    [name, type, problem, detail],
    ['a.example.com', 'http-01', 'connection', 'refused'],
  );
});

test('a challenge type that was switched off can no longer be answered, and its results are not reused', () => {
  const { rig, client, challenge } = createFixture();
  rig.validator = () => ({ ok: true });
  client.certificate(['b.example.com']);
  assert.is(client.order(['b.example.com']).body['status'], 'ready');
  rig.submit({ kind: 'configure', policy: { ...POLICY, challengeTypes: ['dns-01'] } });
  assert.is(client.order(['b.example.com']).body['status'], 'pending');
  refused(client.post(challenge('http-01'), {}), 'unauthorized', /no longer accepts http-01/);
  accepted(client.post(challenge('dns-01'), {}));
  assert.is(client.order(['a.example.com']).body['status'], 'ready');
});

test.run();
