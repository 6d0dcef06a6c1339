import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explain, ProviderError, tokenError } from './errors.ts';

test('an error that repeats the client secret is logged without it', () => {
  const config = { clientSecret: 'hunter2' };
  const { error } = explain(new Error('hunter2 is wrong, so check hunter2'), config);
  assert.match(error, '[redacted] is wrong');
  assert.not.match(error, 'hunter2');
});

test("the provider's words tell an outage, a cancellation and a refusal apart", () => {
  for (const [query, expected] of [
    ['temporarily_unavailable', /^reported outage/],
    ['server_error&error_description=aborted', /^reported outage/],
    ['access_denied&error_subcode=cancel', /^canceled/],
    ['access_denied&error_description=End-User aborted interaction', /^canceled/],
    ['access_denied&error_description=AADSTS65004: User declined to consent', /^canceled/],
    ['access_denied&error_description=User is not assigned to the client', /^refused/],
    ['access_denied', /^refused/],
    ['invalid_client', /^callback.*; check client_id/],
    ['invalid_client&error_description=unknown scope', /\(unknown scope\); remove the scopes/],
    ['invalid_scope', /; remove the scopes/],
  ] as const) {
    const thrown = { cause: new URLSearchParams(`error=${query}`) };
    const { kind, error, fix } = explain(thrown, { clientSecret: 'hunter2' });
    assert.match(`${kind} ${error}; ${fix}`, expected);
  }
});

test('an error that is wrapped keeps its fix, and an unknown one is an outage', () => {
  for (const [thrown, expected] of [
    [
      new Error('wrapped', { cause: new ProviderError('down', 'wait') }),
      /^unavailable down; wait$/,
    ],
    [{ cause: new Response('', { status: 502 }) }, /^unavailable .*HTTP 502/],
    [new Error('strange'), /^unavailable .*strange/],
  ] as const) {
    const { code, error, fix } = explain(thrown, { clientSecret: 'hunter2' });
    assert.match(`${code} ${error}; ${fix}`, expected);
  }
});

test('RFC 6749 §5.2: a rejected client has many shapes, and a bad code is none of them', () => {
  const challenge = { 'www-authenticate': 'Basic' };
  for (const [kind, status, error, headers = {}] of [
    ['client', 400, 'invalid_client'],
    ['client', 200, 'invalid_client'],
    ['client', 403, 'unauthorized_client'],
    ['client', 401, 'access_denied'],
    ['client', 401, undefined],
    ['client', 400, undefined, challenge],
    ['used', 401, 'invalid_grant', challenge],
    ['outage', 403, undefined],
    ['callback', 400, 'invalid_request'],
    [undefined, 200, undefined, challenge],
  ] as const) {
    const response = new Response('', { status, headers });
    assert.is(tokenError(response, error ? { error } : {})?.kind, kind, `${status} ${error}`);
  }
});

test.run();
