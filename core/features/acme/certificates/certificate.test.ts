import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '../../../lib/bytes.ts';
import { pemBlock } from '../../../lib/pem.ts';
import { Client, derOf, path, serialIn } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { holderDer } from '../../../testing/holder-der.ts';
import { encodeCsr, POLICY, PRIMITIVES, Rig } from '../../../testing/rig.ts';

interface Fixture {
  readonly rig: Rig;
  readonly client: Client;
  readonly url: string;
  readonly pem: string;
}

function createFixture(names: readonly string[] = ['a.example.com']): Fixture {
  const rig = new Rig();
  const client = Client.registered(rig);
  return { rig, client, ...client.certificate(names) };
}

const serialOf = ({ url }: Fixture): string => serialIn(url);
const stateOf = (fixture: Fixture): string | undefined => {
  return fixture.rig.columns('certificate', serialOf(fixture)).state;
};

/** A client that signs with the key of the certificate. */
function keyHolder(fixture: Fixture): Client {
  const holder = new Client(fixture.rig);
  const key = PRIMITIVES.readKey(holder.jwk);
  if (!key.ok) throw new Error(key.reason);
  const order = fixture.client.order(['held.example.com']).body;
  fixture.client.prove(order);
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: key.value.spkiHash });
  fixture.client.post(path(order['finalize']), { csr });
  return holder;
}

test("RFC 8555 §7.4.2: an unknown certificate is 404, and another account's is 403", () => {
  const fixture = createFixture();
  for (const target of ['/acme/cert/00', '/acme/cert/00/full']) {
    refused(fixture.client.post(target, undefined), 'malformed', /certificate not found/, 404);
  }
  const other = Client.registered(fixture.rig);
  refused(other.post(path(fixture.url), undefined), 'unauthorized', /another account/);
  refused(other.post(`${path(fixture.url)}/full`, undefined), 'unauthorized', /another account/);
});

test('RFC 8555 §7.4.2: a download is PEM, leaf first, without the root, with a final newline', () => {
  const fixture = createFixture();
  const reply = accepted(fixture.client.post(path(fixture.url), undefined));
  assert.is(reply.header('content-type'), 'application/pem-certificate-chain');
  const { chainPem } = POLICY.cas[0];
  assert.ok(reply.text.endsWith(chainPem));
  const leaf = reply.text.slice(0, -chainPem.length);
  assert.match(
    leaf,
    /^-----BEGIN CERTIFICATE-----\n([A-Za-z0-9+/=]{1,64}\n)+-----END CERT.*-----\n$/,
  );
  const info = JSON.parse(Buffer.from(fromBase64Url(derOf(leaf))!).toString());
  assert.is(info.serial, serialOf(fixture));
});

test('RFC 8555 §7.4.2: the chains link to each other as alternate, and there is no up link', () => {
  const fixture = createFixture();
  const { links } = fixture.client.post(path(fixture.url), undefined);
  assert.not(links.some((link) => link.includes('"up"')));
  assert.ok(links.includes(`<${fixture.url}/full>;rel="alternate"`));
  const full = accepted(fixture.client.post(`${path(fixture.url)}/full`, undefined));
  assert.ok(full.text.endsWith(POLICY.cas[0].fullChainPem));
  assert.ok(full.links.includes(`<${fixture.url}>;rel="alternate"`));
});

test('RFC 8555 §7.4.2: a chain to a second root is linked too, and /ca/roots has both', () => {
  const fixture = createFixture();
  const alternate = { chainPem: 'short chain\n', rootPem: 'new root\n' };
  const ca = { ...POLICY.cas[0], alternate };
  fixture.rig.submit({ kind: 'configure', policy: { ...POLICY, cas: [ca] } });
  const { links } = fixture.client.post(path(fixture.url), undefined);
  assert.ok(links.includes(`<${fixture.url}/alternate>;rel="alternate"`));
  const other = accepted(fixture.client.post(`${path(fixture.url)}/alternate`, undefined));
  assert.ok(other.text.endsWith(`-----\n${alternate.chainPem}`));
  assert.ok(other.links.includes(`<${fixture.url}>;rel="alternate"`));
  const roots = fixture.rig.request({
    method: 'GET',
    target: '/ca/roots',
    contentType: '',
    body: '',
  });
  assert.is(roots.response!.body, ca.rootPem + alternate.rootPem);
});

test('RFC 5280 §4.2.2.1: parent.cer is the cross-certificate for as long as there is one', () => {
  const { rig } = createFixture();
  const pem = (...names: string[]) =>
    names.map((name) => pemBlock('CERTIFICATE', btoa(name))).join('');
  const short = { chainPem: pem('issuing'), rootPem: pem('new') };
  const long = { chainPem: pem('issuing', 'cross'), rootPem: pem('old') };
  const served = [{ ...long, alternate: short }, { ...short, alternate: long }, short].map(
    (chains) => {
      rig.submit({
        kind: 'configure',
        policy: { ...POLICY, cas: [{ ...POLICY.cas[0], ...chains }] },
      });
      const request = {
        method: 'GET',
        target: '/ca/default/parent.cer',
        contentType: '',
        body: '',
      };
      return Buffer.from(rig.request(request).response!.body).toString();
    },
  );
  assert.equal(served, ['cross', 'cross', 'new']);
});

test('a certificate from a CA that is no longer configured is served with the current chain', () => {
  const fixture = createFixture();
  const ca = { ...POLICY.cas[0], id: 'next', chainPem: 'next chain\n' };
  fixture.rig.submit({ kind: 'configure', policy: { ...POLICY, cas: [ca] } });
  assert.ok(fixture.client.post(path(fixture.url), undefined).text.endsWith('next chain\n'));
});

test('RFC 8555 §7.6: a request to revoke something other than a certificate is malformed', () => {
  const fixture = createFixture();
  const payloads = [{}, { certificate: 7 }, { certificate: 'a=' }, { certificate: fixture.pem }];
  for (const payload of payloads) {
    refused(fixture.client.post('/acme/revoke-cert', payload), 'malformed', /"certificate"/);
  }
  for (const certificate of ['', 'AAAA']) {
    refused(
      fixture.client.post('/acme/revoke-cert', { certificate }),
      'malformed',
      /not a valid certificate:/,
    );
  }
});

test('RFC 8555 §7.6: a foreign certificate is 404, even if its serial matches one of ours', () => {
  const fixture = createFixture();
  for (const serial of [serialOf(fixture), '00']) {
    const info = { serial, spkiHash: 'x', notBeforeMs: 0, notAfterMs: 0 };
    const certificate = toBase64Url(toUtf8(JSON.stringify(info)));
    const reply = fixture.client.post('/acme/revoke-cert', { certificate });
    refused(reply, 'malformed', /certificate is unknown/, 404);
  }
  assert.is(stateOf(fixture), 'valid');
});

test('a certificate with another signature can be revoked, by those who may revoke the stored one', () => {
  const fixture = createFixture();
  const stored = JSON.parse(fromUtf8(fromBase64Url(derOf(fixture.pem))!)!);
  const revoke = (client: Client, changes: object) => {
    const certificate = toBase64Url(toUtf8(JSON.stringify({ ...stored, ...changes })));
    return client.post('/acme/revoke-cert', { certificate });
  };
  for (const changes of [{ spkiHash: 'x' }, { notBeforeMs: 0 }, { notAfterMs: 0 }])
    refused(revoke(fixture.client, changes), 'malformed', /certificate is unknown/, 404);
  const stranger = Client.registered(fixture.rig);
  stranger.certificate(['own.example.com']);
  const identifiers = [{ type: 'dns', value: 'own.example.com' }];
  refused(revoke(stranger, { identifiers }), 'unauthorized', /did not order/);
  assert.is(stateOf(fixture), 'valid');
  assert.is(revoke(fixture.client, { signature: 'other' }).status, 200);
  assert.is(stateOf(fixture), 'revoked');
});

test('RFC 8555 §7.6: an account that neither ordered it nor controls its names is unauthorized', () => {
  const fixture = createFixture(['a.example.com', '*.b.example.com']);
  const other = Client.registered(fixture.rig);
  refused(other.revoke(fixture.pem), 'unauthorized', /did not order/);
  other.prove(other.order(['a.example.com', 'b.example.com']).body, 'dns-01');
  refused(other.revoke(fixture.pem), 'unauthorized', /did not order/);
  assert.is(stateOf(fixture), 'valid');
});

test('RFC 8555 §7.6: a bare key that is not the certificate key is unauthorized', () => {
  const fixture = createFixture();
  for (const client of [new Client(fixture.rig), fixture.client]) {
    const reply = client.revoke(fixture.pem, {}, { header: { jwk: client.jwk } });
    refused(reply, 'unauthorized', /not signed with the certificate's key/);
  }
  assert.is(stateOf(fixture), 'valid');
});

test('RFC 8555 §7.6: a deactivated account cannot revoke', () => {
  const fixture = createFixture();
  fixture.client.post(path(fixture.client.kid), { status: 'deactivated' });
  refused(fixture.client.revoke(fixture.pem), 'unauthorized', /deactivated/, 401);
});

test('RFC 5280 §5.3.1: reasons that do not exist or undo revocation are badRevocationReason', () => {
  const fixture = createFixture();
  for (const reason of [7, 8, 11, -1, 1.5, 1e9, '1', true, [1], { code: 1 }]) {
    const reply = fixture.client.revoke(fixture.pem, { reason });
    refused(reply, 'badRevocationReason', /RFC 5280/);
  }
  assert.is(stateOf(fixture), 'valid');
});

test('RFC 8555 §7.6: the account that ordered it revokes, with an empty 200', () => {
  const fixture = createFixture();
  const reply = accepted(fixture.client.revoke(fixture.pem, { reason: 4 }));
  assert.is(reply.text, '');
  assert.is(stateOf(fixture), 'revoked');
  const { revocation } = fixture.rig.record('certificate', serialOf(fixture)).fields;
  const { reason, atMs } = (revocation as { value: { reason: number; atMs: number } }).value;
  assert.equal([reason, atMs], [4, fixture.rig.now.wallMs]);
});

test('RFC 8555 §7.6: the certificate key revokes, without any account', () => {
  const fixture = createFixture();
  const holder = keyHolder(fixture);
  const held = fixture.rig.select({ kind: 'certificate', name: 'held.example.com', limit: 1 })[0]!;
  const { der } = (held.fields['made'] as { value: { der: string } }).value;
  const certificate = toBase64Url(Buffer.from(der, 'base64'));
  const overrides = { header: { jwk: holder.jwk } };
  accepted(holder.post('/acme/revoke-cert', { certificate }, overrides));
  assert.is(fixture.rig.columns('certificate', held.id).state, 'revoked');
});

test('RFC 8555 §7.6: an account that holds authorizations for all names revokes', () => {
  const fixture = createFixture(['a.example.com', '*.b.example.com']);
  const other = Client.registered(fixture.rig);
  other.prove(other.order(['a.example.com', '*.b.example.com']).body, 'dns-01');
  accepted(other.revoke(fixture.pem));
  assert.is(stateOf(fixture), 'revoked');
});

test('RFC 8555 §7.6: expired or deactivated authorizations do not permit revocation', () => {
  const fixture = createFixture();
  const other = Client.registered(fixture.rig);
  const order = other.order(['a.example.com']).body;
  other.prove(order);
  other.post(path(order['authorizations'][0]), { status: 'deactivated' });
  refused(other.revoke(fixture.pem), 'unauthorized', /did not order/);
  const third = Client.registered(fixture.rig);
  third.prove(third.order(['a.example.com']).body);
  fixture.rig.advance(86_400_000);
  refused(third.revoke(fixture.pem), 'unauthorized', /did not order/);
});

test('RFC 5280 §5.3.1: every reason a client may give is accepted', () => {
  for (const reason of [0, 1, 2, 3, 4, 5, 6, 9, 10]) {
    const fixture = createFixture();
    accepted(fixture.client.revoke(fixture.pem, { reason }));
  }
});

test('RFC 8555 §7.6: revoking twice is alreadyRevoked, and the first reason stands', () => {
  const fixture = createFixture();
  accepted(fixture.client.revoke(fixture.pem, { reason: 1 }));
  refused(fixture.client.revoke(fixture.pem, { reason: 4 }), 'alreadyRevoked', /already revoked/);
  const { revocation } = fixture.rig.record('certificate', serialOf(fixture)).fields;
  assert.is((revocation as { value: { reason: number } }).value.reason, 1);
});

test('RFC 8555 §7.6: a certificate stays revoked after a restart, and can still be downloaded', () => {
  const fixture = createFixture();
  accepted(fixture.client.revoke(fixture.pem));
  fixture.client.rig = new Rig({ database: fixture.rig.database });
  refused(fixture.client.revoke(fixture.pem), 'alreadyRevoked', /already revoked/);
  assert.is(fixture.client.post(path(fixture.url), undefined).text, fixture.pem);
});

test("a node that has not yet loaded a CA's new key tells clients to retry, and fails no order", () => {
  const successor = {
    ...POLICY.cas[0],
    id: 'default.0a1b2c3d',
    successorOf: 'default',
    chainPem: 'successor',
  };
  const rig = new Rig({ policy: { cas: [successor, ...POLICY.cas] } });
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  const order = client.order(['a.example.com']).body;
  const { policy } = rig;
  rig.submit({ kind: 'configure', policy: { ...policy, cas: POLICY.cas } });
  refused(client.post(path(url), undefined), 'serverInternal', /new CA key .* try again/, 503);
  refused(client.finalize(order), 'serverInternal', /new CA key .* try again/, 503);
  rig.submit({ kind: 'configure', policy });
  assert.is(client.post(path(url), undefined).text, pem);
  assert.is(client.finalize(order).body['status'], 'valid');
});

test('§7.6: control of a common name gives no right to revoke an imported certificate', () => {
  const name = 'a.example.com';
  const info = { spkiHash: 'key', notBeforeMs: 0, notAfterMs: 2_000_000_000_000 };
  const readCertificate = () => ({ ok: true, value: { serial: '01', ...info } }) as const;
  const statuses = [{}, { dnsName: name }].map((san) => {
    const rig = new Rig({ primitives: { readCertificate } });
    const der = holderDer({ commonNames: [name], ...san });
    const certificate = { ...info, der, identifiers: [{ type: 'dns', value: name } as const] };
    rig.administer({
      kind: 'import',
      items: [{ ca: POLICY.cas[0].id, serial: '01', certificate }],
    });
    const client = Client.registered(rig);
    client.prove(client.order([name]).body);
    return client.revoke(pemBlock('CERTIFICATE', der)).status;
  });
  assert.equal(statuses, [403, 200]);
});

test.run();
