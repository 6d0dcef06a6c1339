import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WebRequest } from '../../lib/web.ts';
import { Client, path, type Reply, read } from '../../testing/client.ts';
import { accepted, refused } from '../../testing/expect.ts';
import { BASE_URL, Rig } from '../../testing/rig.ts';

function registered(): Client {
  return Client.registered(new Rig());
}

/** A valid account fetch, with part of the HTTP request changed. */
function look(client: Client, change: Partial<WebRequest>): Reply {
  const target = path(client.kid);
  const body = JSON.stringify(client.jws(target, undefined));
  const web = { method: 'POST', target, contentType: 'application/jose+json', body, ...change };
  return read(client.rig.request(web).response!);
}

test('RFC 8555 §6.2: another media type is 415', () => {
  const client = registered();
  for (const contentType of ['', 'application/json', 'text/plain', 'application/jose']) {
    refused(look(client, { contentType }), 'malformed', /application\/jose\+json/, 415);
  }
});

test('a body that is too large is 413, one that is not UTF-8 is 400', () => {
  const client = registered();
  refused(look(client, { body: { fault: 'too large' } }), 'malformed', /too large/, 413);
  refused(look(client, { body: { fault: 'not UTF-8' } }), 'malformed', /not UTF-8/, 400);
});

test('RFC 8555 §6.4: a url that differs from the request URL is unauthorized', () => {
  const client = registered();
  const target = path(client.kid);
  const urls = [
    `${BASE_URL}/acme/new-order`,
    `${client.kid}/`,
    `${client.kid}?x`,
    client.kid.replace('https', 'http'),
    client.kid.replace('ca.test', 'CA.test'),
    client.kid.replace('ca.test', 'ca.test:443'),
    target,
    '',
  ];
  for (const url of urls) {
    refused(client.post(target, undefined, { header: { url } }), 'unauthorized', /"url" is/);
  }
  const withQuery = `${target}?x=1`;
  const reply = client.post(withQuery, undefined, { header: { url: client.kid } });
  refused(reply, 'unauthorized', /went to "https:\/\/ca\.test.*\?x=1"/);
  accepted(client.post(withQuery, undefined));
});

test('RFC 8555 §6.4: a request signed for a former base URL is accepted if that URL is configured', () => {
  const rig = new Rig({ policy: { baseUrl: 'https://new.test' } });
  const client = new Client(rig);
  const header = { jwk: client.jwk, url: 'https://new.test/acme/new-account' };
  const { kid } = { kid: client.post('/acme/new-account', {}, { header }).header('location')! };
  const old = { kid: kid.replace('new.test', 'ca.test') };
  const target = path(old.kid);
  refused(client.post(target, undefined, { header: old }), 'unauthorized', /new\.test/);
  const formerBaseUrls = ['https://elder.test', BASE_URL];
  rig.configure({ formerBaseUrls });
  accepted(client.post(target, undefined, { header: old }));
});

test('RFC 8555 §6.2: an account works under any base URL that its client was given', () => {
  const client = Client.registered(new Rig());
  const id = client.kid.split('/').at(-1)!;
  for (const base of ['https://former.test', 'http://10.0.0.1:8443/pki', 'https://[::1]']) {
    const kid = `${base}/acme/account/${id}`;
    accepted(client.post(path(client.kid), undefined, { header: { kid } }));
    const next = new Client(client.rig);
    const change = client.keyChange(next, {}, { account: kid });
    accepted(client.post('/acme/key-change', change, { header: { kid } }));
    accepted(
      next.post('/acme/key-change', next.keyChange(client, {}, { account: kid }), {
        header: { kid },
      }),
    );
  }
  for (const kid of [
    id,
    `/acme/account/${id}`,
    `ftp://a/acme/account/${id}`,
    `https://a/?/acme/account/${id}`,
  ]) {
    const reply = client.post(path(client.kid), undefined, { header: { kid } });
    refused(reply, 'accountDoesNotExist', /not an account URL/);
  }
});

test('RFC 8555 §6.5: a nonce that is missing, not ours, or used is badNonce', () => {
  const client = registered();
  const target = path(client.kid);
  const used = client.nonce();
  accepted(client.post(target, undefined, { nonce: used }));
  for (const nonce of [used, '', 'AAAA', used.slice(1), `${used}AAAA`]) {
    refused(client.post(target, undefined, { nonce }), 'badNonce', /./);
  }
  const none = client.post(target, undefined, { header: { nonce: undefined } });
  refused(none, 'badNonce', /no nonce/);
});

test('RFC 8555 §6.5: a request whose signature fails does not use up its nonce', () => {
  const client = registered();
  const target = path(client.kid);
  const nonce = client.nonce();
  const signature = new Client(client.rig).jws(target, undefined)['signature'];
  refused(client.post(target, undefined, { nonce, signature }), 'malformed', /does not verify/);
  accepted(client.post(target, undefined, { nonce }));
});

test('RFC 8555 §6.5: a request rejected after signature verification uses up its nonce', () => {
  const client = registered();
  const nonce = client.nonce();
  refused(client.post('/acme/new-order', {}, { nonce }), 'malformed', /identifiers/);
  refused(client.post('/acme/new-order', {}, { nonce }), 'badNonce', /already been used/);
});

test('RFC 8555 §6.5: a nonce from before a restart is badNonce, and a valid one is returned', () => {
  const client = registered();
  const nonce = client.nonce();
  client.rig = new Rig({ database: client.rig.database });
  const reply = client.post(path(client.kid), undefined, { nonce });
  refused(reply, 'badNonce', /restarted/);
  const fresh = reply.header('replay-nonce')!;
  accepted(client.post(path(client.kid), undefined, { nonce: fresh }));
});

test('RFC 8555 §6.5: a nonce works for any client and any resource', () => {
  const client = registered();
  const other = Client.registered(client.rig);
  const reply = other.post(path(other.kid), undefined);
  const nonce = reply.header('replay-nonce')!;
  accepted(client.post('/acme/new-order', order('a.example.com'), { nonce }), 201);
});

test('RFC 8555 §6.5: a day-old nonce is rejected, and a 23-hour-old one is accepted', () => {
  const client = registered();
  const [fresh, old] = [client.nonce(), client.nonce()];
  client.rig.advance(23 * 3_600_000);
  accepted(client.post(path(client.kid), undefined, { nonce: fresh }));
  client.rig.advance(3_600_000 + 1_000);
  refused(client.post(path(client.kid), undefined, { nonce: old }), 'badNonce', /has expired/);
});

test('RFC 8555 §6.2: kid where jwk is needed, and the other way round, is malformed', () => {
  const client = registered();
  const header = { jwk: client.jwk };
  const byKid = client.post('/acme/new-account', {});
  refused(byKid, 'malformed', /signed with "jwk", not "kid"/);
  for (const target of [path(client.kid), '/acme/new-order', '/acme/key-change']) {
    refused(client.post(target, {}, { header }), 'malformed', /signed with "kid", not "jwk"/);
  }
});

test('an order signed with a key that has no account is accountDoesNotExist', () => {
  const client = new Client(new Rig());
  const reply = client.post('/acme/new-order', {}, { header: { jwk: client.jwk } });
  refused(reply, 'accountDoesNotExist', /no account has its key; register again/);
});

test('only the holder of a key learns whether it has an account', () => {
  const client = registered();
  for (const { jwk } of [client, new Client(client.rig)]) {
    const reply = new Client(client.rig).post('/acme/new-order', {}, { header: { jwk } });
    refused(reply, 'malformed', /signature/);
  }
});

test('RFC 8555 §6.2: an invalid key is badPublicKey', () => {
  const client = new Client(new Rig());
  const { x, y, ...rest } = client.jwk;
  const keys = [
    {},
    { kty: 'EC' },
    { ...rest, x },
    { ...client.jwk, y: x },
    { kty: 'oct', k: 'AA' },
  ];
  for (const jwk of keys) {
    refused(client.post('/acme/new-account', {}, { header: { jwk } }), 'badPublicKey', /./);
  }
  assert.is(typeof y, 'string');
});

test('RFC 8555 §6.2: a signature by a different key fails, with both kid and jwk', () => {
  const client = registered();
  const other = new Client(client.rig);
  const { kid } = client;
  refused(other.post(path(kid), undefined, { header: { kid } }), 'malformed', /not verify/);
  const register = other.post('/acme/new-account', {}, { header: { jwk: client.jwk } });
  refused(register, 'malformed', /not verify/);
});

test('RFC 8555 §6.3: POST-as-GET is distinguished from a POST with a payload', () => {
  const client = registered();
  const order_ = client.post('/acme/new-order', order('a.example.com'));
  const targets = [path(order_.header('location')!), `${path(client.kid)}/orders`];
  for (const target of targets) {
    refused(client.post(target, {}), 'malformed', /payload must be empty/);
    accepted(client.post(target, undefined));
  }
  const needObject = [
    '/acme/new-order',
    '/acme/new-authz',
    '/acme/revoke-cert',
    '/acme/key-change',
    '/acme/order/any/finalize',
    '/acme/default/new-order',
    '/acme/profile/any/new-authz',
  ];
  for (const target of needObject) {
    refused(client.post(target, undefined), 'malformed', /requires a JSON object/);
  }
  const header = { jwk: client.jwk };
  const empty = client.post('/acme/new-account', undefined, { header });
  refused(empty, 'malformed', /requires a JSON object/);
});

function order(value: string): { readonly identifiers: readonly object[] } {
  return { identifiers: [{ type: 'dns', value }] };
}

test.run();
