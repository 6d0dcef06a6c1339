import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Caller } from '../../../api/route.ts';
import { refuseEabPolicy } from './eab-access.ts';

const RA: Caller = { name: 'jane', role: 'ca_ra' };
const ADMINISTRATOR: Caller = { name: 'joe', role: 'administrator' };

test('only an authenticated administrator can override the profile that [policy] imposes', () => {
  const codeFor = (who: Caller) => refuseEabPolicy(who, { profile: 'year' }, 'short')?.code;
  assert.is(codeFor(RA), 'permission_denied');
  assert.is(codeFor({ ...RA, role: 'ca_operations' }), 'permission_denied');
  assert.is(codeFor({ ...ADMINISTRATOR, tokenless: 'unknown' }), 'credentials_required');
  assert.is(codeFor(ADMINISTRATOR), undefined);
});

test('a ca_ra can create any key that does not contradict [policy]', () => {
  assert.is(refuseEabPolicy(RA, { profile: 'year' }, undefined), undefined);
  assert.is(refuseEabPolicy(RA, { profile: 'short' }, 'short'), undefined);
  assert.is(refuseEabPolicy(RA, { grants: ['a.test'] }, 'short'), undefined);
});

test.run();
