import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explain } from './errors.ts';

test('an error that repeats the client secret is logged without it', () => {
  const config = { clientSecret: 'hunter2' };
  const { error } = explain(new Error('hunter2 is wrong, so check hunter2'), config);
  assert.match(error, '[redacted] is wrong');
  assert.not.match(error, 'hunter2');
});

test('a 401 without an OAuth error code is blamed on the client settings', () => {
  assert.match(explain({ status: 401 }, { clientSecret: 'hunter2' }).fix, 'client_secret');
});

test.run();
