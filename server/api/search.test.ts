// Searches through the admin listener, on a node that has issued a certificate.

import { X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { StoreError } from '../../io/store/store.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member } from '../testing/member.ts';
import { found, parseTimeParameter } from './search.ts';

const directory = tempDir();
let node: Member;
let account = '';
let pem = '';

test.before(async () => {
  node = await Member.start({ directory, name: 'node' });
  const client = new AcmeClient();
  await client.register(node, { contact: ['mailto:ops@example.com'] });
  account = client.kid.split('/').at(-1)!;
  ({ pem } = await client.certificate([node], 'a.example.com'));
});

test.after(() => node.close());

interface Reply {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: a test says what it expects of every member.
  readonly body: { [member: string]: any };
}

async function get(path: string): Promise<Reply> {
  const response = await node.admin(`/admin/${path}`);
  return { status: response.status, body: (await response.json()) as Reply['body'] };
}

test('a certificate is found a moment after it was issued, and shown as it was', async () => {
  const { body } = await get('certs?name=A.EXAMPLE&state=valid&limit=1');
  assert.is(body['next'], null);
  const [item] = body['items'];
  assert.equal([item.names, item.account, item.renewed], [['a.example.com'], account, false]);
  const shown = await get(`certs/${item.serial}`);
  const certificate = new X509Certificate(shown.body['pem']);
  assert.is(certificate.fingerprint256, new X509Certificate(pem).fingerprint256);
  const order = await get(`orders/${shown.body['order']}`);
  assert.equal([order.body['state'], order.body['certificate']], ['valid', item.serial]);
  const found = await get(`certs?key=${shown.body['key']}&account=${account}`);
  assert.is(found.body['items'].length, 1);
});

test('a search can have a total, or be a CSV file; both name the requester', async () => {
  const { body } = await get('certs?total=true');
  assert.equal(body['total'], { count: 1, isCapped: false });
  assert.equal(body['items'][0].requester, { contact: ['mailto:ops@example.com'], binding: null });
  assert.equal((await get('certs?total=true&after=1.a')).body['total'], body['total']);
  assert.is((await get('certs')).body['total'], undefined);
  const reply = await node.admin('/admin/certs?format=csv');
  assert.is(reply.headers.get('content-type'), 'text/csv; charset=utf-8');
  assert.is(reply.headers.get('akamu-truncated'), 'false');
  assert.match(await reply.text(), /"a\.example\.com","valid",.*"ops@example\.com","","",""\r\n$/);
});

test('a certificate is described as OpenSSL reads it', async () => {
  const certificate = new X509Certificate(pem);
  const [{ serial }] = (await get('certs')).body['items'];
  const { x509 } = (await get(`certs/${serial}`)).body;
  assert.is(x509.fingerprint, certificate.fingerprint256);
  assert.is(x509.issuer, certificate.issuer.replaceAll('\n', ', '));
  assert.is(x509.keyType, 'ECDSA P-256');
  assert.equal(x509.sans, [{ type: 'dns', value: 'a.example.com' }]);
  assert.equal(x509.keyUsages, ['digitalSignature']);
  assert.equal(x509.extendedKeyUsages, ['serverAuth']);
});

test("the certificate's account is found, and the statistics count both", async () => {
  const { body } = await get('accounts?state=valid');
  assert.equal([body['items'].length, body['items'][0].id], [1, account]);
  assert.is((await get(`accounts/${account}`)).body['certificates'], 1);
  const { body: counted } = await get('stats');
  // Shortly after midnight UTC, the certificate counts toward the day before.
  const [yesterday, today] = counted['days'].slice(-2);
  assert.equal([counted['valid'], counted['accounts'], yesterday.issued + today.issued], [1, 1, 1]);
  assert.equal((await get('eab')).body, { items: [], next: null });
});

test('the effective configuration is shown, and empty form fields are ignored', async () => {
  assert.is((await get('config')).body['config'].base_url, 'https://acme.test');
  assert.is((await get('certs?name=&state=&limit=')).body['items'].length, 1);
});

test('an invalid search is rejected with a suggested fix', async () => {
  const refusals: [status: number, path: string, fix: RegExp][] = [
    [400, 'certs?serial=XY', /hex digits/],
    [400, 'certs?endsAfter=tomorrow', /2027-01-31/],
    [400, 'certs?endsAfter=2027-13-31', /2027-01-31/],
    [400, 'certs?after=x', /"next"/],
    [400, 'certs?limit=2001', /send/],
    [400, 'certs?state=good', /send/],
    [400, 'orders?state=good', /send/],
    [400, 'accounts?email=x', /send/],
    [404, 'certs/ab', /another node/],
    [404, 'accounts/nobody', /another node/],
    [404, 'orders/nothing', /another node/],
  ];
  for (const [status, path, fix] of refusals) {
    const reply = await get(path);
    assert.is(reply.status, status, path);
    assert.match(reply.body['fix'], fix, path);
  }
});

test('dates start in 1970, and must exist', () => {
  assert.is(parseTimeParameter('since', '1970-01-01'), 0);
  for (const text of ['1969-12-31T23:59:59.999Z', '2027-02-30', '2027-01-31T12:00'])
    assert.throws(() => parseTimeParameter('since', text), /not a valid date/, text);
});

test('a database error gets the fix for its kind, and any other error propagates', async () => {
  for (const [error, expected] of [
    [new StoreError('indexing'), /^unavailable .*by serial/],
    [new StoreError('overloaded'), /^unavailable retry in a moment/],
    [new StoreError('failed'), /^unavailable check/],
    [new Error('bug'), /^Error: bug/],
  ] as const) {
    const result = found(Promise.reject(error));
    assert.match(
      await result.then((it) => (it.ok ? '' : `${it.code} ${it.fix}`), String),
      expected,
    );
  }
});

test.run();
