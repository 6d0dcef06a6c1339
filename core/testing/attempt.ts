// One attempt to prove control, for tests in which it does not matter of what.

import type { ValidationRequest } from '../features/acme/contract/validation.ts';

export const ATTEMPT: ValidationRequest = {
  type: 'http-01',
  identifier: { type: 'dns', value: 'a.example' },
  wildcard: false,
  token: 'token',
  keyAuthorization: 'token.key',
  accountUrl: 'https://ca.test/acme/account/a',
  caaIdentities: [],
  sinceMonoMs: 0,
  afterMs: 0,
};
