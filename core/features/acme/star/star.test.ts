import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerValue } from '../../../crdt/lattice.ts';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import { Client, derOf, type JsonBody, path, type Reply } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { Profile } from '../../ca/profile.ts';
import { MTC_PROFILE } from '../../issuance-log/contract.ts';
import type { Policy } from '../policy.ts';

const DAY_SECS = 86_400;
const OFFER: Partial<Policy> = {
  autoRenewal: { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS },
};
const PROFILE: Profile = {
  description: 'six days',
  terms: {
    ca: 'default',
    validityMs: 6 * DAY_MS,
    keyUsages: ['digitalSignature'],
    purposes: ['1.3.6.1.5.5.7.3.1'],
    subject: {},
    hasCommonName: false,
    isRevocable: false,
  },
  allowedIdentifiers: [],
  allowedBindings: [],
  allowedAccounts: [],
};
const NAMES = ['a', 'b', 'c'];

const joining = (policy: Partial<Policy> = {}): Client => {
  return Client.registered(new Rig({ policy: { ...OFFER, ...policy } }));
};

const daysFrom = ({ rig }: Client, days: number): string => {
  return formatTime(rig.now.wallMs + days * DAY_MS);
};

const renewalRequest = (client: Client, more: JsonBody = {}): JsonBody => ({
  'end-date': daysFrom(client, 30),
  lifetime: 4 * DAY_SECS,
  ...more,
});

const order = (client: Client, more: JsonBody = {}, extra: JsonBody = {}): Reply => {
  return client.order(['a.example'], { 'auto-renewal': renewalRequest(client, more), ...extra });
};

/** An order with its first certificate. */
const valid = (client: Client, more: JsonBody = {}, extra: JsonBody = {}): JsonBody => {
  const created = accepted(order(client, more, extra), 201).body;
  client.prove(created);
  return accepted(client.finalize(created)).body;
};

const fetched = (client: Client, { 'star-certificate': url }: JsonBody): Reply => {
  return client.post(path(url), undefined);
};

const cancel = (client: Client, { finalize }: JsonBody, payload: JsonBody | undefined): Reply => {
  return client.post(path(finalize).replace('/finalize', ''), payload);
};

/** The validity periods of all issued certificates, in days from a reference time. */
const periods = (rig: Rig, sinceMs: number): readonly (readonly [number, number])[] => {
  const days = (ms: number): number => (ms - sinceMs) / DAY_MS;
  return rig.issueRequests.map(({ notBeforeMs, notAfterMs }) => [
    days(notBeforeMs),
    days(notAfterMs!),
  ]);
};

test('RFC 8739 §3.2: STAR is offered only if the operator enables it', () => {
  const meta = (client: Client): JsonBody => client.get('/acme/directory').body['meta'];
  const offer = {
    'min-lifetime': DAY_SECS,
    'max-duration': 365 * DAY_SECS,
    'allow-certificate-get': true,
  };
  assert.equal(meta(joining())['auto-renewal'], offer);
  const plain = Client.registered(new Rig());
  assert.is('auto-renewal' in meta(plain), false);
  const created = valid(plain);
  assert.equal(['auto-renewal' in created, 'certificate' in created], [false, true]);
});

test('RFC 8739 §3.1.1: an order shows its requested terms and its certificate URL', () => {
  const client = joining();
  const requested: JsonBody = {
    ...renewalRequest(client),
    'lifetime-adjust': DAY_SECS,
    'allow-certificate-get': true,
  };
  const pending = accepted(order(client, requested), 201).body;
  assert.equal([pending['auto-renewal'], pending['expires']], [requested, requested['end-date']]);
  assert.is('star-certificate' in pending, false);
  client.prove(pending);
  const created = accepted(client.finalize(pending)).body;
  assert.equal([created['status'], 'certificate' in created], ['valid', false]);
  const reply = accepted(fetched(client, created));
  assert.is(reply.header('content-type'), 'application/pem-certificate-chain');
  assert.match(
    reply.header('cert-not-before')!,
    /^[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} .* GMT$/,
  );
  assert.is(reply.header('cert-not-after'), 'Tue, 19 Jan 2027 08:00:00 GMT');
});

test("RFC 8739 §3.5: certificate validity matches the RFC's example", () => {
  const client = joining();
  const sinceMs = client.rig.now.wallMs;
  const created = valid(client, {
    'start-date': daysFrom(client, 0),
    'end-date': daysFrom(client, 10),
    lifetime: 4 * DAY_SECS,
    'lifetime-adjust': 3 * DAY_SECS,
  });
  for (let day = 0; day < 10; day++) {
    accepted(fetched(client, created));
    accepted(fetched(client, created));
    client.rig.advance(DAY_MS);
  }
  assert.equal(periods(client.rig, sinceMs), [
    [0, 4],
    [1, 8],
    [5, 10],
  ]);
  refused(fetched(client, created), 'autoRenewalExpired', /passed its auto-renewal end date/);
  refused(client.get(path(created['star-certificate'])), 'autoRenewalExpired', /end date/, 403);
  const replaced = [...client.rig.database.values()].filter(({ fields }) => fields['replaced']);
  assert.is(replaced.length, 2);
});

test('a served certificate is valid, and the next is available by half its lifetime', () => {
  const client = joining();
  const created = valid(client);
  for (let hour = 0; hour < 30 * 24; hour += 12) {
    const header = (name: string): number => {
      return Date.parse(accepted(fetched(client, created)).header(name)!);
    };
    const { wallMs } = client.rig.now;
    assert.ok(header('cert-not-before') <= wallMs);
    const leftMs = Math.min(2 * DAY_MS, 30 * DAY_MS - hour * 3_600_000);
    assert.ok(header('cert-not-after') - wallMs >= leftMs, `after ${hour} hours`);
    client.rig.advance(12 * 3_600_000);
  }
});

test('invalid terms in an order are malformed', () => {
  const client = joining();
  const refusals: readonly (readonly [JsonBody, RegExp])[] = [
    [{ 'end-date': '' }, /requires an "end-date"/],
    [{ 'end-date': daysFrom(client, -1) }, /in the future/],
    [{ 'end-date': daysFrom(client, 400) }, /seconds after the start/],
    [{ 'start-date': daysFrom(client, 31) }, /after "start-date"/],
    [{ 'start-date': daysFrom(client, 100), 'end-date': daysFrom(client, 200) }, /too far/],
    [{ 'start-date': daysFrom(client, 89), 'end-date': daysFrom(client, 200) }, /within 90 days/],
    [{ lifetime: 3600 }, /at least 86400/],
    [{ lifetime: 'a day' }, /number of seconds/],
    [{ lifetime: 70 * DAY_SECS }, /exceeds the maximum validity of 90 days/],
    [{ 'lifetime-adjust': -1 }, /number of seconds/],
  ];
  for (const [more, why] of refusals) refused(order(client, more), 'malformed', why);
  const extra = { notAfter: daysFrom(client, 3) };
  refused(order(client, {}, extra), 'malformed', /must not include "notAfter"/);
  refused(client.order(['a.example'], { 'auto-renewal': [1] }), 'malformed', /an object/);
  const logged = joining({ profiles: new Map([[MTC_PROFILE, PROFILE]]) });
  refused(
    order(logged, {}, { profile: MTC_PROFILE }),
    'malformed',
    /does not support auto-renewal/,
  );
  const [ca] = POLICY.cas;
  const ending = { ...ca, validUntilMs: client.rig.now.wallMs + 3 * DAY_MS };
  refused(order(joining({ cas: [ending] })), 'malformed', /the CA certificate expires/);
});

test('RFC 8739 §3.1.2: the owner can cancel an order, once and permanently', () => {
  const client = joining();
  const canceled = { status: 'canceled' };
  const pending = order(client).body;
  refused(
    cancel(client, pending, canceled),
    'autoRenewalCancellationInvalid',
    /only a valid order/,
  );
  const created = valid(client);
  refused(cancel(client, created, { status: 'valid' }), 'malformed', /payload must be empty/);
  refused(
    cancel(Client.registered(client.rig), created, canceled),
    'unauthorized',
    /another account/,
  );
  const body = accepted(cancel(client, created, canceled)).body;
  assert.equal([body['status'], body['expires']], ['canceled', daysFrom(client, 0)]);
  assert.is(accepted(cancel(client, created, undefined)).body['status'], 'canceled');
  refused(
    cancel(client, created, canceled),
    'autoRenewalCancellationInvalid',
    /only a valid order/,
  );
  client.rig.advance(5 * DAY_MS);
  refused(fetched(client, created), 'autoRenewalCanceled', /was canceled/);
  refused(client.get(path(created['star-certificate'])), 'autoRenewalCanceled', /canceled/, 403);
  assert.is(client.rig.issueRequests.length, 1);
  const plain = client.order(['b.example']).body;
  refused(cancel(client, plain, canceled), 'malformed', /payload must be empty/);
});

test("RFC 8739 §3.1.2: a client cannot revoke a STAR certificate, and an operator's revocation ends the order", () => {
  const client = joining();
  const created = valid(client);
  const first = accepted(fetched(client, created)).text;
  refused(client.revoke(first), 'autoRenewalRevocationNotSupported', /cancel its order/);
  client.rig.advance(3 * DAY_MS);
  const { text } = accepted(fetched(client, created));
  assert.is.not(text, first);
  refused(client.revoke(text), 'autoRenewalRevocationNotSupported', /cancel its order/);
  const { serial } = JSON.parse(Buffer.from(derOf(text), 'base64url').toString());
  client.rig.administer({ kind: 'revoke', serial, reason: 0 });
  refused(fetched(client, created), 'autoRenewalCanceled', /was canceled/);
});

test('RFC 8739 §3.4: plain GET works if the order allows it, and is cacheable until the next certificate', () => {
  const client = joining();
  const closed = valid(client);
  const closedUrl = path(closed['star-certificate']);
  const unsigned = refused(client.get(closedUrl), 'malformed', /does not allow GET/, 405);
  assert.is(unsigned.header('allow'), 'POST, OPTIONS');
  refused(fetched(Client.registered(client.rig), closed), 'unauthorized', /another account/);
  const open = valid(client, { 'allow-certificate-get': true });
  const reply = accepted(client.get(path(open['star-certificate'])));
  assert.is(reply.header('cache-control'), `public, max-age=${2 * DAY_SECS}`);
  client.post(path(client.kid), { status: 'deactivated' });
  refused(client.get(path(open['star-certificate'])), 'autoRenewalCanceled', /no longer valid/);
  assert.is(client.get('/acme/order/nobody/certificate').status, 404);
});

test('a failed renewal is retried, and the last certificate is served in the meantime', () => {
  const client = joining();
  const created = valid(client);
  const { issuer } = client.rig;
  client.rig.issuer = () => ({ ok: false, problem: 'caa', detail: 'forbidden' });
  client.rig.advance(3 * DAY_MS);
  const before = accepted(fetched(client, created)).text;
  accepted(fetched(client, created));
  assert.is(client.rig.issueRequests.length, 2);
  client.rig.advance(60_000);
  accepted(fetched(client, created));
  assert.is(client.rig.issueRequests.length, 3);
  client.rig.advance(DAY_MS);
  const reply = refused(fetched(client, created), 'caa', /could not be renewed: forbidden/);
  assert.ok(Number(reply.header('retry-after')) > 0);
  client.rig.issuer = issuer;
  client.rig.advance(3_600_000);
  assert.is.not(accepted(fetched(client, created)).text, before);
});

test('renewal stops if policy forbids it or the CA is gone, and the last certificate is still served', () => {
  const client = joining();
  const created = valid(client);
  const before = accepted(fetched(client, created)).text;
  const excluded = { dns: ['example'] };
  const rules = { excluded, accounts: new Map(), bindings: new Map() };
  const [ca] = POLICY.cas;
  const changes: readonly Partial<Policy>[] = [{ rules }, { cas: [{ ...ca, id: 'other' }] }];
  client.rig.advance(3 * DAY_MS);
  for (const change of changes) {
    client.rig.submit({ kind: 'configure', policy: { ...POLICY, ...OFFER, ...change } });
    assert.is(accepted(fetched(client, created)).text, before);
  }
  client.rig.advance(DAY_MS);
  refused(fetched(client, created), 'serverInternal', /is not loaded/, 503);
  client.rig.submit({ kind: 'configure', policy: { ...POLICY, ...OFFER, rules } });
  refused(
    fetched(client, created),
    'rejectedIdentifier',
    /does not allow this account to order "a.example"/,
    403,
  );
  assert.is(client.rig.issueRequests.length, 1);
});

test('a recall that revokes a replaced certificate keeps the order, except on key compromise', () => {
  for (const [reason, isOver] of [
    [4, false],
    [1, true],
  ] as const) {
    const client = joining();
    const created = valid(client);
    const serialOf = (): string => {
      const der = Buffer.from(derOf(accepted(fetched(client, created)).text), 'base64url');
      return JSON.parse(der.toString()).serial;
    };
    const serial = serialOf();
    const recall = { recall: 'r1', serials: [serial], reason, revokesReplaced: true } as const;
    client.rig.administer({ kind: 'recall', ...recall });
    client.rig.advance(3 * DAY_MS);
    assert.is.not(serialOf(), serial);
    const because = registerValue(client.rig.record('certificate', serial).fields['recall'])!;
    client.rig.administer({ kind: 'revoke', serial, reason, recall: because });
    assert.is(client.rig.record('certificate', serial).fields['status'], 'revoked');
    if (isOver) refused(fetched(client, created), 'autoRenewalCanceled', /was canceled/);
    else assert.is.not(serialOf(), serial);
    if (isOver) continue;
    client.rig.now = { ...client.rig.now, wallMs: client.rig.now.wallMs - 3 * DAY_MS };
    assert.is.not(serialOf(), serial, 'also by a clock that is behind');
  }
});

test('all certificates follow the profile as it was when the order was created', () => {
  const client = joining({ profiles: new Map([['short', PROFILE]]) });
  refused(order(client, { lifetime: 5 * DAY_SECS }, { profile: 'short' }), 'malformed', /6 days/);
  const created = valid(client, {}, { profile: 'short' });
  const profiles = new Map([
    ['short', { ...PROFILE, terms: { ...PROFILE.terms, hasCommonName: true } }],
  ]);
  client.rig.submit({ kind: 'configure', policy: { ...POLICY, ...OFFER, profiles } });
  client.rig.advance(3 * DAY_MS);
  accepted(fetched(client, created));
  assert.equal(
    client.rig.issueRequests.map(({ terms }) => terms),
    [PROFILE.terms, PROFILE.terms],
  );
});

test("STAR certificates do not appear in the account's order list", () => {
  const client = joining();
  const created = valid(client);
  client.rig.advance(3 * DAY_MS);
  accepted(fetched(client, created));
  const { orders } = client.post(`${path(client.kid)}/orders`, undefined).body;
  assert.equal(orders, [created['finalize'].replace('/finalize', '')]);
});

test('an order whose account was lost ends with its last certificate', () => {
  const client = joining();
  const created = valid(client, { 'allow-certificate-get': true });
  const { rig } = client;
  rig.database.delete(`account/${client.kid.split('/').at(-1)}`);
  client.rig = new Rig({ database: rig.database, metadata: rig.metadata, policy: OFFER });
  const url = path(created['star-certificate']);
  client.rig.advance(3 * DAY_MS);
  assert.is(client.get(url).status, 200);
  client.rig.advance(3 * DAY_MS);
  refused(client.get(url), 'autoRenewalCanceled', /account .* was not found/);
});

test('one node renews, and if it stops midway another issues the same certificate', () => {
  const cluster = new Cluster(NAMES, { policy: OFFER });
  const client = Client.registered(cluster.rig('a'));
  const created = valid(client, { 'allow-certificate-get': true });
  const url = path(created['star-certificate']);
  cluster.run(3);
  const counts = (): readonly number[] =>
    NAMES.map((name) => cluster.rig(name).issueRequests.length);
  const pass = (days: number): void => {
    for (const rig of cluster.rigs.values()) {
      rig.now = { ...rig.now, wallMs: rig.now.wallMs + days * DAY_MS };
    }
  };
  pass(3);
  client.rig = cluster.rig('b');
  const { text } = accepted(fetched(client, created));
  cluster.run(3);
  for (const name of NAMES) {
    client.rig = cluster.rig(name);
    assert.is(accepted(client.get(url)).text, text);
  }
  assert.is(
    counts().reduce((sum, count) => sum + count, 0),
    2,
  );

  pass(4);
  cluster.rig('b').issuer = () => undefined;
  cluster.rig('b').request({ method: 'GET', target: url, contentType: '', body: '' });
  cluster.run(3);
  const [wanted] = cluster.rig('b').issueRequests.slice(-1);
  cluster.stop('b');
  cluster.run(200);
  client.rig = cluster.rig('c');
  accepted(client.get(url));
  const taken = ['a', 'c'].flatMap((name) => cluster.rig(name).issueRequests.slice(-1));
  assert.is(taken.filter(({ order: id }) => id === wanted!.order).length, 1);
  assert.equal(
    taken.find(({ order: id }) => id === wanted!.order),
    wanted,
  );
});

test('partitioned nodes issue identical certificates, and end up with one of each', () => {
  const cluster = new Cluster(NAMES, { policy: OFFER });
  const client = Client.registered(cluster.rig('a'));
  const ready = order(client, { 'allow-certificate-get': true }).body;
  client.prove(ready);
  cluster.run(3);
  cluster.split(['a'], ['b', 'c']);
  accepted(client.finalize(ready));
  cluster.run(3);
  client.rig = cluster.rig('b');
  const created = accepted(client.finalize(ready)).body;
  assert.equal(cluster.rig('a').issueRequests, cluster.rig('b').issueRequests);
  const url = path(created['star-certificate']);
  for (const rig of cluster.rigs.values()) {
    rig.now = { ...rig.now, wallMs: rig.now.wallMs + 3 * DAY_MS };
  }
  const texts = (): readonly string[] => {
    return ['a', 'b'].map((name) => {
      client.rig = cluster.rig(name);
      return accepted(client.get(url)).text;
    });
  };
  const before = texts();
  assert.equal(cluster.rig('a').issueRequests.at(-1), cluster.rig('b').issueRequests.at(-1));
  cluster.heal();
  cluster.run(5);
  assert.equal(texts(), before);
  assert.is(new Set(before).size, 1);
});

test('a renewal that would outlast the chain waits for a longer one, and is never shortened', () => {
  const startMs = new Rig().now.wallMs;
  const client = joining({ cas: [{ ...POLICY.cas[0], chainValidUntilMs: startMs + 6 * DAY_MS }] });
  const created = valid(client);
  client.rig.advance(5 * DAY_MS);
  refused(fetched(client, created), 'serverInternal', /chain expires/, 503);
  client.rig.submit({ kind: 'configure', policy: { ...POLICY, ...OFFER } });
  accepted(fetched(client, created));
  assert.equal(
    periods(client.rig, startMs).map(([, end]) => end),
    [4, 8],
  );
});

test.run();
