import { randomUUID } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { clientRejection, type Registration, requestTokens } from './client-auth.ts';

const [BASIC, POST] = ['client_secret_basic', 'client_secret_post'] as const;

/** A token endpoint, and a client that no other test has. */
function setUp(clientAuthMethod: Registration['clientAuthMethod'], offered?: readonly string[]) {
  const client = { clientId: 'my-app.1', clientSecret: 'a_~+/: é', clientAuthMethod };
  const registration = { issuer: randomUUID(), ...client, proxy: undefined };
  const endpoint = {
    accepted: [BASIC, POST] as readonly string[],
    checksCodeFirst: false,
    isDown: false,
  };
  const seen: { readonly method: string; readonly basic: string }[] = [];
  const post = async (form: URLSearchParams, { authorization = '' }: Record<string, string>) => {
    const method = authorization ? BASIC : POST;
    assert.is(form.get('client_secret'), authorization ? null : client.clientSecret);
    seen.push({ method, basic: atob(authorization.slice(6)) });
    if (endpoint.isDown) return new Response('', { status: 404 });
    const isValid = form.get('code') === 'valid';
    if (!endpoint.accepted.includes(method) && (isValid || !endpoint.checksCodeFirst))
      return Response.json({ error: 'invalid_client' }, { status: 401 });
    return isValid ? Response.json({}) : Response.json({ error: 'invalid_grant' }, { status: 400 });
  };
  const redeem = (code = 'valid') =>
    requestTokens(post, new URLSearchParams({ code }), registration, offered).then(
      () => 'ok',
      ({ kind }) => kind,
    );
  const isRejected = async (change = {}) =>
    (await clientRejection({ ...registration, ...change })) !== undefined;
  return { endpoint, seen, redeem, isRejected };
}

test('Discovery §3: an offered method comes first, and the configured one is always tried', async () => {
  for (const [configured, offered, accepted, methods, outcome] of [
    [POST, undefined, BASIC, [BASIC], 'ok'],
    [POST, undefined, POST, [BASIC, POST], 'ok'],
    [POST, [BASIC], BASIC, [BASIC], 'ok'],
    [POST, [BASIC, POST], POST, [POST], 'ok'],
    [POST, [BASIC, POST], BASIC, [POST], 'client'],
    [POST, ['private_key_jwt'], POST, [POST], 'ok'],
    [BASIC, [POST, BASIC], BASIC, [BASIC], 'ok'],
    [BASIC, [POST], POST, [POST], 'ok'],
    [BASIC, [POST], BASIC, [POST, BASIC], 'ok'],
  ] as const) {
    const { endpoint, seen, redeem } = setUp(configured, offered);
    endpoint.accepted = [accepted];
    assert.equal([await redeem(), seen.map(({ method }) => method)], [outcome, methods]);
  }
});

test('RFC 6749 §2.3.1: Basic escapes only what a decoder would change', async () => {
  const { seen, redeem } = setUp(BASIC);
  await redeem();
  assert.is(seen[0]!.basic, 'my-app.1:a_~%2B%2F%3A%20%C3%A9');
});

test('an invented code is no rejection, whichever method works', async () => {
  for (const accepted of [BASIC, POST]) {
    const { endpoint, redeem, isRejected } = setUp(POST);
    endpoint.accepted = [accepted];
    assert.equal([await redeem('invented'), await isRejected()], ['used', false]);
  }
});

test('a rejection outlasts an outage, and ends with a new secret or when the old one works', async () => {
  const { endpoint, redeem, isRejected } = setUp(BASIC);
  endpoint.accepted = [];
  await redeem();
  assert.equal([await isRejected(), await isRejected({ clientSecret: 'new' })], [true, false]);
  endpoint.isDown = true;
  assert.ok(await isRejected());
  Object.assign(endpoint, { accepted: [BASIC], isDown: false });
  assert.not(await isRejected());
});

test('where the code is checked first, only a login ends a rejection', async () => {
  const { endpoint, redeem, isRejected } = setUp(BASIC);
  Object.assign(endpoint, { accepted: [], checksCodeFirst: true });
  assert.equal(
    [await redeem(), await redeem('invented'), await isRejected()],
    ['client', 'used', true],
  );
  endpoint.accepted = [BASIC];
  assert.equal([await redeem(), await isRejected()], ['ok', false]);
});

test.run();
