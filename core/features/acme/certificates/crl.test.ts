import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../lib/time.ts';
import { Client, type Reply, read, serialIn } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { type ListOrder, POLICY, Rig } from '../../../testing/rig.ts';
import { ACME_LIMITS } from '../limits.ts';

const fetch = (client: Client, target = '/ca/crl'): Reply => client.get(target);
const requestCrl = (rig: Rig): number => {
  return rig.request({ method: 'GET', target: '/ca/crl', contentType: '', body: '' }).id;
};
const numbers = (rig: Rig): number[] => rig.listOrders.map(({ number }) => number);

function revoked(client: Client, name: string): string {
  const { url, pem } = client.certificate([name]);
  accepted(client.revoke(pem));
  return serialIn(url);
}

/** Signs CRLs only on demand. */
function slowLists(rig: Rig): { finish(order: ListOrder | undefined, text: string): void } {
  rig.lister = () => undefined;
  return {
    finish(order, text) {
      const { ca, number } = order!;
      rig.submit({ kind: 'crl-built', ca, number, der: Buffer.from(text) });
    },
  };
}

test('the CRL of an unknown CA is 404', () => {
  const client = new Client(new Rig());
  for (const target of ['/ca/none/crl', '/ca/toString/crl']) {
    refused(fetch(client, target), 'malformed', /CA not found/, 404);
  }
});

test('a CRL that is not ready in time is 503', () => {
  const rig = new Rig();
  slowLists(rig);
  const id = requestCrl(rig);
  assert.is(rig.response(id), undefined);
  rig.advance(ACME_LIMITS.finalizeWaitMs);
  refused(read(rig.response(id)!), 'serverInternal', /not ready yet/, 503);
});

test('RFC 5280 §5: the first request builds the CRL, and later requests reuse it', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const serial = revoked(client, 'a.example.com');
  const reply = accepted(fetch(client));
  assert.is(reply.header('content-type'), 'application/pkix-crl');
  assert.equal(JSON.parse(reply.text), [serial]);
  assert.is(fetch(client).text, reply.text);
  assert.is(fetch(client, '/ca/default/crl').text, reply.text);
  assert.is(rig.listOrders.length, 1);
});

test('RFC 5280 §5.1.2.5: a CRL states when the next one is due', () => {
  const rig = new Rig();
  fetch(new Client(rig));
  const [{ thisUpdateMs, nextUpdateMs }] = rig.listOrders as [ListOrder];
  assert.is(thisUpdateMs, rig.now.wallMs - 3_600_000);
  assert.is(nextUpdateMs, rig.now.wallMs + POLICY.cas[0].crlNextUpdateMs);
});

test("a CRL does not outlast its CA's certificate, and is rebuilt before it expires", () => {
  const validUntilMs = new Rig().now.wallMs + 60_000;
  const rig = new Rig({ policy: { cas: [{ ...POLICY.cas[0], validUntilMs }] } });
  fetch(new Client(rig));
  rig.advance(30_000);
  fetch(new Client(rig));
  assert.equal(
    rig.listOrders.map(({ nextUpdateMs }) => nextUpdateMs),
    [validUntilMs, validUntilMs],
  );
});

test("crl.pem has the CRLs of a CA's unexpired issuers and of its root, and is as fresh", () => {
  const first = { ...POLICY.cas[0], rootListDer: btoa('root') };
  const next = { ...first, id: 'default.b', successorOf: 'default' };
  const expired = { ...next, id: 'default.a', validUntilMs: 1 };
  const rig = new Rig({ policy: { cas: [first, expired, next, { ...POLICY.cas[0], id: 'lab' }] } });
  const client = Client.registered(rig);
  const crlsIn = ({ text }: Reply): string[] => {
    const blocks = text.matchAll(/-----BEGIN X509 CRL-----\n([^-]+)-----END X509 CRL-----\n/g);
    return [...blocks].map(([, base64]) => atob(base64!));
  };
  const before = accepted(fetch(client, '/ca/crl.pem'));
  assert.is(before.header('content-type'), 'application/x-pem-file');
  assert.equal(crlsIn(before), ['[]', '[]', 'root']);
  assert.is(fetch(client, '/ca/default.b/crl.pem').header('etag'), before.header('etag'));
  const serial = revoked(client, 'a.example.com');
  const after = fetch(client, '/ca/default/crl.pem');
  assert.equal(crlsIn(after), [`["${serial}"]`, '[]', 'root']);
  assert.is.not(after.header('etag'), before.header('etag'));
  assert.is(crlsIn(fetch(client, '/ca/lab/crl.pem')).length, 1, 'its root has no CRL');
  const built = rig.listOrders.map(({ ca }) => ca);
  assert.equal(built, ['default', 'default.b', 'default', 'lab']);
});

test('RFC 5280 §5: a revocation appears in the next CRL', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  assert.equal(JSON.parse(fetch(client).text), []);
  const serials = ['a.example.com', 'b.example.com'].map((name) => {
    const serial = revoked(client, name);
    assert.ok(JSON.parse(fetch(client).text).includes(serial), name);
    return serial;
  });
  assert.equal(JSON.parse(fetch(client).text), serials.sort());
  assert.is(rig.listOrders.length, 3);
});

test('RFC 5280 §5.2.3: CRL numbers increase across revocations, refreshes, restarts and clock rollbacks', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  fetch(client);
  revoked(client, 'a.example.com');
  fetch(client);
  rig.advance(DAY_MS / 2);
  fetch(client);
  const revived = new Rig({ database: rig.database });
  revived.now = { wallMs: rig.now.wallMs - 40 * DAY_MS, monoMs: 1 };
  fetch(new Client(revived));
  const all = [...numbers(rig), ...numbers(revived)];
  assert.is(all.length, 4);
  for (const [index, number] of all.entries()) {
    if (index > 0) assert.ok(number > all[index - 1]!, all.join());
  }
});

test('RFC 5280 §5.2.3: a CRL number is durable before the CRL is built', () => {
  const rig = new Rig();
  fetch(new Client(rig));
  const kinds = rig.effects.map((effect) => effect.kind);
  assert.ok(kinds.indexOf('persist') < kinds.indexOf('build-crl'));
  assert.equal(rig.record('crl', 'default').fields, { number: numbers(rig)[0] });
});

test('a CRL is rebuilt halfway through its lifetime, and no earlier', () => {
  const rig = new Rig();
  const client = new Client(rig);
  fetch(client);
  rig.advance(DAY_MS / 2 - 1);
  fetch(client);
  assert.is(rig.listOrders.length, 1);
  rig.advance(1);
  fetch(client);
  assert.is(rig.listOrders.length, 2);
});

test('a CRL dated in the future is rebuilt after the clock is set back', () => {
  const rig = new Rig();
  const client = new Client(rig);
  fetch(client);
  rig.now = { ...rig.now, wallMs: rig.now.wallMs - DAY_MS };
  fetch(client);
  fetch(client);
  const [first, second] = rig.listOrders as [ListOrder, ListOrder];
  assert.is(rig.listOrders.length, 2);
  assert.ok(second.thisUpdateMs < rig.now.wallMs && second.number > first.number);
});

test('all requests that arrive while a CRL is being built get that CRL', () => {
  const rig = new Rig();
  const { finish } = slowLists(rig);
  const ids = [requestCrl(rig), requestCrl(rig), requestCrl(rig)];
  finish(rig.listOrders[0], 'one');
  for (const id of ids) assert.is(read(rig.response(id)!).text, 'one');
  assert.is(rig.listOrders.length, 1);
});

test('RFC 8555 §6.3: a POST-as-GET request waits for the CRL like any other', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { finish } = slowLists(rig);
  const { id } = client.begin('/ca/crl', undefined);
  finish(rig.listOrders[0], 'one');
  assert.is(read(rig.response(id)!).text, 'one');
});

test('a request after a revocation does not get a CRL that was started before it', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem } = client.certificate(['a.example.com']);
  const { finish } = slowLists(rig);
  const before = requestCrl(rig);
  accepted(client.revoke(pem));
  const after = requestCrl(rig);
  finish(rig.listOrders[0], 'without it');
  assert.is(rig.response(after), undefined);
  finish(rig.listOrders[1], 'with it');
  assert.is(read(rig.response(after)!).text, 'with it');
  assert.ok(rig.response(before));
});

test('under a stream of revocations, no request waits for more than two CRL builds', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { finish } = slowLists(rig);
  const first = requestCrl(rig);
  for (let i = 0; i < 2; i++) {
    accepted(client.revoke(client.certificate([`n${i}.example.com`]).pem));
    requestCrl(rig);
    finish(rig.listOrders[i], `list ${i}`);
  }
  assert.is(read(rig.response(first)!).status, 200);
});

test('an unrequested or stale CRL is not served', () => {
  const rig = new Rig();
  const { finish } = slowLists(rig);
  const id = requestCrl(rig);
  const [order] = rig.listOrders as [ListOrder];
  finish({ ...order, number: order.number - 1 }, 'old');
  finish({ ...order, ca: 'none' }, 'stray');
  assert.is(rig.response(id), undefined);
  finish(order, 'right');
  assert.is(read(rig.response(id)!).text, 'right');
});

test('RFC 5280 §3.3: each CRL build knows which CRL was served last, even after a restart', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  fetch(client);
  const [first] = rig.listOrders;
  rig.advance(DAY_MS);
  fetch(client);
  assert.is(rig.listOrders[1]!.shownMs, first!.thisUpdateMs);
  const next = new Rig({ database: rig.database, metadata: rig.metadata });
  next.advance(3 * DAY_MS);
  fetch(new Client(next));
  assert.is(next.listOrders[0]!.shownMs, first!.thisUpdateMs);
});

test.run();
