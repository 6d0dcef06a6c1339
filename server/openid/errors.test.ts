import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explain, ProviderError } from './errors.ts';

test('an error that repeats the client secret is logged without it', () => {
  const config = { clientSecret: 'hunter2' };
  const { error } = explain(new Error('hunter2 is wrong, so check hunter2'), config);
  assert.match(error, '[redacted] is wrong');
  assert.not.match(error, 'hunter2');
});

test('each kind of error gets its own code and fix', () => {
  const refused = { error: 'invalid_client', error_description: 'unknown scope' };
  for (const [thrown, expected] of [
    [
      new Error('wrapped', { cause: new ProviderError('down', 'wait') }),
      /^unavailable down; wait$/,
    ],
    [{ cause: new Response('', { status: 502 }) }, /^unavailable .*HTTP 502/],
    [{ status: 401 }, /^invalid_credentials .*; check client_id/],
    [refused, /invalid_client; check client_id/],
    [{ ...refused, name: 'AuthorizationResponseError' }, /\(unknown scope\); remove the scopes/],
  ] as const) {
    const { code, error, fix } = explain(thrown, { clientSecret: 'hunter2' });
    assert.match(`${code} ${error}; ${fix}`, expected);
  }
});

test.run();
