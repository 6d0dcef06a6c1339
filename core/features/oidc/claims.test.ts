import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Claims, displayName, roleFor } from './claims.ts';

const EMAIL = 'jane@example.com';
const roles = { administrator: ['admins', EMAIL], auditor: ['staff', 'Object', '7'] };

function outcome(claim: string, ...claims: Claims): string {
  const role = roleFor(claims, { claim, roles });
  return typeof role === 'string' ? role : role.error;
}

test('only an exact string gives a role', () => {
  for (const groups of [
    'Admins',
    'admins staff',
    ['admins2'],
    [['admins']],
    { admins: 1 },
    7,
    null,
  ])
    assert.match(outcome('groups', { groups }), '"groups" claim');
  assert.match(outcome('constructor.name', {}), 'missing');
});

test('a denial tells a missing claim from a distributed or an unlisted one', () => {
  assert.match(outcome('groups', {}), 'missing or empty');
  assert.match(outcome('groups', { _claim_names: { groups: 'src1' } }), 'too many groups');
  assert.match(outcome('groups', { groups: ['a', 'b'] }, { groups: 'a' }), /gives a role: a, b$/);
});

test('an email address counts only if the same source marks it as verified', () => {
  for (const flag of [false, 'false', null])
    assert.match(outcome('email', { email: EMAIL, email_verified: flag }), 'not verified');
  const other = { email: 'other@example.com', email_verified: true };
  assert.match(outcome('email', { email: EMAIL }, other), 'no value');
  assert.is(outcome('email', { email: EMAIL, email_verified: true }), 'administrator');
  assert.is(displayName([{ email: EMAIL, name: 'Jane' }]), 'Jane');
});

test('the highest role from either source applies, and a claim can be nested or a URL', () => {
  assert.is(outcome('groups', { groups: 'staff' }, { groups: ['admins'] }), 'administrator');
  assert.is(outcome('realm.roles', { realm: { roles: ['staff'] } }), 'auditor');
  assert.is(outcome('https://a.example/g', { 'https://a.example/g': ['staff'] }), 'auditor');
});

test.run();
