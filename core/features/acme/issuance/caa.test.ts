import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatTime } from '../../../lib/time.ts';
import { Client, path } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, plainIssue, Rig } from '../../../testing/rig.ts';
import type { CaPolicy } from '../../ca/policy.ts';
import type { CaaQuestion } from '../contract/validation.ts';

const HOUR_MS = 3_600_000;
const [DEFAULT] = POLICY.cas;
const FIRST: CaPolicy = { ...DEFAULT, id: 'first', caaIdentities: ['first.test'] };
const SECOND: CaPolicy = { ...DEFAULT, id: 'second', caaIdentities: ['second.test'] };

function createFixture(ca: CaPolicy): Client {
  const authorizationExpiryMs = 30 * 24 * HOUR_MS;
  return Client.registered(new Rig({ policy: { cas: [ca], authorizationExpiryMs } }));
}

/** The CAA checks requested before the last certificate was signed. */
function caaRequests({ rig }: Client): readonly CaaQuestion[] | undefined {
  return rig.effects.filter((effect) => effect.kind === 'issue').at(-1)?.caa;
}

test('RFC 8659 §4: the CAA check of a validation is reused for 8 hours, then repeated', () => {
  const client = createFixture(FIRST);
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client), []);
  client.rig.advance(8 * HOUR_MS - 1);
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client), []);
  client.rig.advance(1);
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client), [
    {
      identifier: { type: 'dns', value: 'www.example.com' },
      wildcard: false,
      type: 'http-01',
      accountUrl: client.kid,
      caaIdentities: ['first.test'],
    },
  ]);
});

test('RFC 8659 §4.2: a CAA check for one CA does not apply to another', () => {
  const client = createFixture(FIRST);
  client.certificate(['*.example.com']);
  const { policy } = client.rig;
  client.rig.submit({ kind: 'configure', policy: { ...policy, cas: [SECOND, FIRST] } });
  client.certificate(['*.example.com']);
  const [question] = caaRequests(client)!;
  assert.equal(question!.caaIdentities, ['second.test']);
  assert.equal(question!.identifier, { type: 'dns', value: 'example.com' });
  assert.is(question!.wildcard, true);
  assert.is(question!.type, 'dns-01');
});

test('RFC 8659 §4.2: a CAA check does not cover a CA that became the default during validation', () => {
  const client = createFixture(FIRST);
  const order = client.order(['www.example.com']).body;
  client.rig.validator = () => undefined;
  client.prove(order);
  const { policy, probes } = client.rig;
  client.rig.submit({ kind: 'configure', policy: { ...policy, cas: [SECOND, FIRST] } });
  const { authorization, request } = probes[0]!;
  const result = { ok: true } as const;
  client.rig.submit({ kind: 'validated', authorization, attempt: request, result });
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client)?.[0]?.caaIdentities, ['second.test']);
});

test('a validation accepts the identities of every CA that takes orders, and signing only one', () => {
  const retired = { ...DEFAULT, id: 'retired', caaIdentities: ['retired.test'] };
  const cas = [FIRST, { ...SECOND, issuesWithoutProfile: true }, retired] as const;
  const client = Client.registered(new Rig({ policy: { cas } }));
  client.certificate(['www.example.com']);
  const { request } = client.rig.effects.find((effect) => effect.kind === 'validate')!;
  assert.equal(request.caaIdentities, ['first.test', 'second.test']);
  assert.equal(caaRequests(client)?.[0]?.caaIdentities, ['first.test']);
});

test('a CA that gains a CAA identity checks names that were validated before it had one', () => {
  const client = createFixture({ ...FIRST, caaIdentities: [] });
  client.certificate(['www.example.com']);
  client.rig.configure({ cas: [FIRST] });
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client)?.[0]?.caaIdentities, ['first.test']);
});

test('a CA without CAA identities makes no lookups, however old the validation is', () => {
  const client = createFixture(DEFAULT);
  client.certificate(['www.example.com']);
  client.rig.advance(100 * HOUR_MS);
  client.certificate(['www.example.com']);
  assert.equal(caaRequests(client), []);
});

test('RFC 8555 §6.7: an order that CAA forbids fails with a caa problem that quotes the record', () => {
  const client = createFixture(FIRST);
  client.rig.issuer = () => ({ ok: false, problem: 'caa', detail: 'CAA at example.com: nobody' });
  const order = client.order(['www.example.com']).body;
  client.prove(order);
  refused(client.finalize(order), 'caa', /CAA at example\.com: nobody/);
  client.rig.issuer = plainIssue;
  const later = client.order(['www.example.com']).body;
  assert.is(client.finalize(later).body['status'], 'valid');
});

test('a restart during issuance repeats the CAA checks that are due', () => {
  const client = createFixture(FIRST);
  client.rig.issuer = () => undefined;
  const order = client.order(['www.example.com']).body;
  client.prove(order);
  client.rig.advance(9 * HOUR_MS);
  const csr = client.begin(order['finalize'].slice('https://ca.test'.length), {
    csr: Buffer.from(JSON.stringify({ names: order['identifiers'], spkiHash: 'leaf' })).toString(
      'base64url',
    ),
  });
  assert.is(csr.response, undefined);
  const { database, metadata, policy, now } = client.rig;
  const next = new Rig({ database, metadata, policy });
  next.advance(now.wallMs - next.now.wallMs);
  const restarted = next.effects.filter((effect) => effect.kind === 'issue');
  assert.is(restarted.length, 1);
});

test('RFC 8657 §4: validation methods are known at renewal, long after the authorizations are gone', () => {
  const autoRenewal = { minLifetimeMs: 24 * HOUR_MS, maxDurationMs: 365 * 24 * HOUR_MS };
  const client = Client.registered(new Rig({ policy: { cas: [FIRST], autoRenewal } }));
  const wish = { 'end-date': formatTime(client.rig.now.wallMs + 720 * HOUR_MS), lifetime: 345_600 };
  const order = accepted(client.order(['a.example'], { 'auto-renewal': wish }), 201).body;
  client.prove(order);
  const created = accepted(client.finalize(order)).body;
  for (let renewal = 1; renewal < 8; renewal++) {
    client.rig.advance(72 * HOUR_MS);
    accepted(client.post(path(created['star-certificate']), undefined));
    assert.is(caaRequests(client)?.[0]?.type, 'http-01', `renewal ${renewal}`);
  }
  const [url] = order['authorizations'] as readonly string[];
  assert.is(client.post(path(url!), undefined).status, 404);
});

test.run();
