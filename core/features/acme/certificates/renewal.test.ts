import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromHex, toBase64Url } from '../../../lib/bytes.ts';
import { DAY_MS } from '../../../lib/time.ts';
import { Client, serialIn } from '../../../testing/client.ts';
import { refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import { ACME_LIMITS } from '../limits.ts';
import { orderRules } from '../testing/rules.ts';

/** The renewal ID (RFC 9773 §4.1) of the certificate at this URL. */
function renewalId(url: string): string {
  const bytes = fromHex(serialIn(url))!;
  const der = bytes[0]! >= 0x80 ? Uint8Array.of(0, ...bytes) : bytes;
  return `${POLICY.cas[0].keyId}.${toBase64Url(der)}`;
}

function issued(rig = new Rig()): { rig: Rig; client: Client; pem: string; id: string } {
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  return { rig, client, pem, id: renewalId(url) };
}

test('RFC 9773 §4.1: an unknown certificate has no renewal information', () => {
  const { client, id } = issued();
  const [keyId, serial] = id.split('.') as [string, string];
  for (const wrong of [
    `${keyId}.AAAA`,
    `${keyId}.`,
    `.${serial}`,
    `b3RoZXI.${serial}`,
    `${keyId}.${serial}.x`,
    `${keyId}.AA${serial}`,
    keyId,
  ]) {
    assert.is(client.get(`/acme/renewal-info/${wrong}`).status, 404, wrong);
  }
});

test('RFC 9773 §4.2, §4.3: renewal information is public, with a window in the last third of the lifetime', () => {
  const { rig, client, id } = issued();
  const reply = client.get(`/acme/renewal-info/${id}`);
  assert.is(reply.status, 200);
  assert.is(reply.header('retry-after'), '21600');
  const { start, end } = reply.body['suggestedWindow'];
  const days = (text: string): number => (Date.parse(text) - rig.now.wallMs) / DAY_MS;
  assert.is(Math.round(days(start)), 60);
  assert.is(Math.round(days(end)), 62);
});

test('RFC 9773 §4.2: under a revoked CA the window has passed, and new orders fail', () => {
  const { rig, client, id } = issued();
  const cas = [{ ...POLICY.cas[0], isRevoked: true }] as const;
  const issuers = [{ ...cas[0], untrusted: [{ fromMs: 0 }] }];
  rig.submit({ kind: 'configure', policy: { ...POLICY, cas, issuers }, peers: undefined });
  const { end } = client.get(`/acme/renewal-info/${id}`).body['suggestedWindow'];
  assert.ok(Date.parse(end) < rig.now.wallMs);
  refused(client.order(['a.example.com']), 'serverInternal', /was revoked/, 503);
});

test('a node that has not loaded the key of a certificate yet answers 503, not 404', () => {
  const [first] = POLICY.cas;
  const next = { ...first, id: `${first.id}.next`, successorOf: first.id };
  const rig = new Rig();
  rig.submit({ kind: 'configure', policy: { ...POLICY, cas: [next, first] }, peers: undefined });
  const { client, id } = issued(rig);
  rig.submit({ kind: 'configure', policy: POLICY, peers: undefined });
  refused(client.get(`/acme/renewal-info/${id}`), 'serverInternal', /not loaded/, 503);
});

test('RFC 9773 §5: a certificate of a withdrawn key is due, and can be replaced', () => {
  const [first] = POLICY.cas;
  const next = { ...first, id: `${first.id}.next`, successorOf: first.id };
  const { rig, client, id } = issued(new Rig({ policy: { cas: [next, first] } }));
  const issuers = [{ ...next, untrusted: [{ fromMs: 0 }] }];
  rig.submit({ kind: 'configure', policy: { ...POLICY, issuers }, peers: undefined });
  const { end } = client.get(`/acme/renewal-info/${id}`).body['suggestedWindow'];
  assert.ok(Date.parse(end) < rig.now.wallMs);
  const order = client.order(['a.example.com'], { replaces: id }).body;
  assert.is(client.finalize(order).body['status'], 'valid');
});

test('RFC 9773 §4.2: a certificate that lasts seconds or hours also gets a window, and time to poll for it', () => {
  const { rig, client } = issued();
  for (const [lifetimeMs, retryAfter] of [
    [20_000, 1],
    [7_200_000, 88],
  ] as const) {
    const notAfter = new Date(rig.now.wallMs + lifetimeMs).toISOString();
    const order = client.order(['a.example.com'], { notAfter }).body;
    const id = renewalId(client.finalize(order).body['certificate']);
    const reply = client.get(`/acme/renewal-info/${id}`);
    const { start, end } = reply.body['suggestedWindow'];
    assert.ok(Date.parse(start) < Date.parse(end), `${start} to ${end}`);
    assert.is(Number(reply.header('retry-after')), retryAfter);
  }
});

test("RFC 9773 §4.2: a revoked certificate's window is in the past, so it is renewed immediately", () => {
  const { rig, client, pem, id } = issued();
  assert.is(client.revoke(pem).status, 200);
  const { end } = client.get(`/acme/renewal-info/${id}`).body['suggestedWindow'];
  assert.ok(Date.parse(end) < rig.now.wallMs);
});

test('the explanation URL and the polling interval are configurable', () => {
  const policy = { renewalRetryAfterSecs: 60, renewalExplanationUrl: 'https://ca.test/why' };
  const { client, id } = issued(new Rig({ policy }));
  const reply = client.get(`/acme/renewal-info/${id}`);
  assert.is(reply.header('retry-after'), '60');
  assert.is(reply.body['explanationURL'], 'https://ca.test/why');
});

test('the directory names the resource', () => {
  const { client } = issued();
  assert.is(client.get('/acme/directory').body['renewalInfo'], 'https://ca.test/acme/renewal-info');
});

test('RFC 9773 §5: an order that replaces a certificate says so, and takes its place when issued', () => {
  const { client, id } = issued();
  const order = client.order(['a.example.com'], { replaces: id }).body;
  assert.is(order['replaces'], id);
  assert.is(client.finalize(order).body['status'], 'valid');
  const again = client.order(['a.example.com'], { replaces: id });
  assert.is(again.status, 409);
  assert.match(again.body['type'], /:alreadyReplaced$/);
});

test('RFC 9773 §5: an abandoned order does not block the next, but a finalized one does', () => {
  const { rig, client, id } = issued();
  rig.advance(80 * 86_400_000);
  const renew = () => client.order(['a.example.com'], { replaces: id });
  assert.is(renew().body['status'], 'pending');
  client.prove(renew().body);
  const last = renew().body;
  assert.is(last['status'], 'ready');
  rig.issuer = () => undefined;
  assert.throws(() => client.finalize(last), /is waiting/);
  refused(renew(), 'alreadyReplaced', /already replacing/);
});

/** An account that has reached all of its rate limits with its first certificate. */
function limited() {
  const limits = { ordersPerHour: 1, nameOrdersPerHour: 1 };
  const rules = orderRules(limits);
  const { rig, client, id } = issued(new Rig({ policy: { rules } }));
  const renew = (...more: string[]) => client.order(['a.example.com', ...more], { replaces: id });
  return { rig, client, id, renew };
}

test('RFC 9773 §5: a renewal is exempt from rate limits once its window opens', () => {
  const { rig, renew } = limited();
  refused(renew(), 'rateLimited', /1 orders/);
  rig.advance(61 * 86_400_000);
  for (let i = 0; i < 3; i++) assert.is(renew().status, 201);
  refused(renew('b.example.com'), 'rateLimited', /1 orders/);
});

test('an account cannot place unlimited exempt renewals', () => {
  const { rig, renew } = limited();
  rig.advance(61 * 86_400_000);
  for (let i = 0; i < ACME_LIMITS.exemptRenewals; i++) assert.is(renew().status, 201);
  refused(renew(), 'rateLimited', /1 orders/);
});

test('an order of another account, or with no name in common, is issued and replaces nothing', () => {
  const { rig, client, id } = issued();
  const key = [...rig.database.keys()].find((each) => each.startsWith('certificate/'))!;
  const before = rig.database.get(key);
  const orderBoth = () => {
    for (const [sender, name] of [
      [Client.registered(rig), 'a.example.com'],
      [client, 'other.example.com'],
    ] as const) {
      const order = sender.order([name], { replaces: id }).body;
      assert.is(order['replaces'], id, 'RFC 9773 §5: an accepted order must reflect the field');
      sender.prove(order);
      assert.is(sender.finalize(order).body['status'], 'valid');
    }
  };
  orderBoth();
  assert.equal(rig.database.get(key), before);
  const own = client.order(['other.example.com', 'a.example.com'], { replaces: id }).body;
  client.prove(own);
  assert.is(client.finalize(own).body['status'], 'valid');
  refused(client.order(['a.example.com'], { replaces: id }), 'alreadyReplaced', /replaced/, 409);
  orderBoth();
});

test("another account's certificate gives no exemption from rate limits", () => {
  const { rig, id } = limited();
  rig.advance(61 * DAY_MS);
  const other = Client.registered(rig);
  assert.is(other.order(['a.example.com'], { replaces: id }).status, 201);
  refused(other.order(['a.example.com'], { replaces: id }), 'rateLimited', /1 orders/);
});

test('an order may name a certificate that has no authority key identifier', () => {
  assert.is(issued().client.order(['a.example.com'], { replaces: '.AQ' }).status, 201);
});

test('an order may replace a certificate that a restore has lost, within the rate limits', () => {
  const { client } = issued();
  const lost = { replaces: 'Y2EtaWQ.AQ' };
  assert.is(client.finalize(client.order(['a.example.com'], lost).body).body['status'], 'valid');
  refused(limited().client.order(['a.example.com'], lost), 'rateLimited', /1 orders/);
});

test('a "replaces" that is not a certificate identifier is malformed', () => {
  const { client } = issued();
  for (const replaces of ['x', 'Y2EtaWQ.', 7, ['x']]) {
    const reply = client.order(['a.example.com'], { replaces });
    assert.is(reply.status, 400, String(replaces));
    assert.match(reply.body['type'], /:malformed$/);
  }
});

test('a certificate that was replaced before this node received it is unknown, not a failure', () => {
  const { rig, client, pem, id } = issued();
  const order = client.order(['a.example.com'], { replaces: id }).body;
  const serial = [...rig.database.keys()].find((key) => key.startsWith('certificate/'))!;
  const lost = rig.database.get(serial)!;
  rig.database.delete(serial);
  client.rig = new Rig({ database: rig.database, metadata: rig.metadata });
  assert.is(client.finalize(order).body['status'], 'valid');
  assert.equal(Object.keys(client.rig.database.get(serial)!.fields), ['replaced']);
  assert.is(client.get(`/acme/renewal-info/${id}`).status, 404);
  assert.is(client.post(`/acme/cert/${lost.id}`, undefined).status, 404);
  assert.is(client.revoke(pem).status, 404);
  assert.is(client.order(['a.example.com'], { replaces: id }).status, 201);
});

test.run();
