// The limits on validations that run, wait or pause, with a resolver that sends no query.

import { hash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import { assertBudgetIsRestored, withEntryCount } from '../../../../io/testing/budget.ts';
import { withFakeTimers } from '../../../../io/testing/fake-timers.ts';
import { createValidator } from './validator.ts';

const LIMITS = { concurrent: 2, queued: 3, paused: 4, retryDelaysMs: [1] };
const REQUEST = {
  type: 'dns-01',
  identifier: { type: 'dns', value: 'a.test' },
  wildcard: false,
  token: 'token',
  keyAuthorization: 'token.key',
  caaIdentities: [],
  afterMs: 0,
} as unknown as ValidationRequest;
const DIGEST = hash('sha256', REQUEST.keyAuthorization, 'base64url');

for (const [name, afterMs, capacity] of [
  ['slot and the whole queue', 0, { limit: 5, running: 2 }],
  ['slot for a pause', 1, { limit: 4, running: 0 }],
] as const) {
  test(`after any validations, errors and timeouts, every ${name} can be used again`, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(['at once', 'paused', 'CAA', 'invalid', 'time passes'], (hold) => {
        const [validator, entries] = withEntryCount(() =>
          createValidator({ allowPrivateIps: false, dnsServers: ['127.0.0.1:1'], limits: LIMITS }),
        );
        const before = entries();
        Object.assign(validator.resolver, {
          texts: () => hold().then(() => [DIGEST]),
          caa: () => hold().then(() => []),
        });
        const start = {
          plain: () => validator.validate({ ...REQUEST, afterMs }),
          'at once': () => validator.validate(REQUEST),
          paused: () => validator.validate({ ...REQUEST, afterMs: 1 }),
          CAA: () => validator.permit([{ ...REQUEST, caaIdentities: ['ca.test'] }]),
          invalid: () => validator.validate({ ...REQUEST, token: '' }),
          'time passes': timers.fire,
        };
        return {
          ...capacity,
          refusal: /too many validations/,
          start: async (shape) => JSON.stringify(await start[shape]()),
          hurry: timers.fire,
          assertIdle: () => assert.equal([entries(), timers.pending], [before, 0]),
        };
      }),
    ));
}

test.run();
