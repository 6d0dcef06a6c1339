import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Claims } from '../../lib/claims.ts';
import { matchRole } from './claims.ts';

const EMAIL = 'jane@example.com';
const roles = { administrator: ['admins', EMAIL], auditor: ['staff', 'Object', '7'] };

function outcome(claim: string, ...claims: Claims): string {
  const match = matchRole(claims, { issuer: 'https://a.example', claim, roles });
  return 'role' in match ? match.role : match.error;
}

test('only an exact value gives a role', () => {
  for (const groups of [
    'Admins',
    'admins staff',
    ['admins2'],
    [['admins']],
    { admins: 1 },
    7.5,
    null,
  ])
    assert.match(outcome('groups', { groups }), '"groups" claim');
  assert.is(outcome('groups', { groups: [7] }), 'auditor');
  assert.match(outcome('constructor.name', {}), 'missing');
});

test('a denial names its cause, and the claims that the provider sent', () => {
  assert.match(outcome('groups', {}), 'missing or empty');
  assert.match(outcome('groups', { groups: { admins: {} } }), 'not a string or a list');
  const others = [
    { iss: 'a', sub: 'b', realm: { roles: ['c'] } },
    { sub: 'b', teams: [] },
  ];
  assert.match(outcome('groups', ...others), 'the claims [sub, realm.roles, teams], but');
  assert.match(outcome('groups', { _claim_names: { groups: 'src1' } }), 'too many groups');
  assert.match(outcome('groups', { groups: ['a', 'b'] }, { groups: 'a' }), /gives a role: a, b$/);
});

test('an email address counts only if the same source marks it as verified', () => {
  for (const flag of [false, 'false'])
    assert.match(outcome('email', { email: EMAIL, email_verified: flag }), 'is not true');
  assert.match(outcome('email', { email: EMAIL }), '"email_verified" is missing');
  const other = { email: 'other@example.com', email_verified: true };
  assert.match(outcome('email', { email: EMAIL }, other), 'no value');
  assert.is(outcome('email', { email: EMAIL, email_verified: true }), 'administrator');
});

test('the highest role from either source applies, and a claim can be nested or a URL', () => {
  assert.is(outcome('groups', { groups: 'staff' }, { groups: ['admins'] }), 'administrator');
  assert.is(outcome('realm.roles', { realm: { roles: ['staff'] } }), 'auditor');
  assert.is(
    outcome('in.ca.example.roles', { in: { 'ca.example': { roles: 'staff' } } }),
    'auditor',
  );
  assert.is(outcome('https://a.example/g', { 'https://a.example/g': ['staff'] }), 'auditor');
});

test.run();
