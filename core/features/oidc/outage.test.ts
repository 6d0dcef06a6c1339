// A second login while the provider's UserInfo endpoint fails.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JsonObject } from '../../lib/json.ts';
import { read } from '../../testing/client.ts';
import { Rig } from '../../testing/rig.ts';
import { MAX_SESSION_MS } from '../operators/last-login.ts';

const issuer = 'https://a.example';
const mapping = {
  issuer,
  claim: 'groups',
  roles: { administrator: ['admins'], auditor: ['staff'] },
};
const ADMIN = { groups: ['admins'] };
const STAFF = { groups: ['staff'] };

/** The claims of the ID token, and those of UserInfo unless it fails. */
type Sent = readonly JsonObject[];

function logIn(rig: Rig, claims: Sent) {
  const person = { issuer, clientId: 'akamu', subject: 'jane', isPairwise: false };
  const failure = claims.length === 1 && { userInfoError: 'HTTP 503' };
  return read(rig.administer({ kind: 'oidc-login', ...person, claims, mapping, ...failure })!);
}

/** The status of the second login, and then that of a request in the first session. */
function statuses(first: Sent, second: Sent): readonly number[] {
  const rig = new Rig();
  const { id, mark, sinceMs } = logIn(rig, first).body;
  const { status } = logIn(rig, second);
  const proof = { kind: 'session', operator: id, mark, sinceMs } as const;
  return [status, read(rig.administer({ kind: 'identify', proof, mapping })!).status];
}

test('a role from UserInfo is neither lost nor lowered while UserInfo fails', () => {
  for (const idToken of [{}, { groups: ['everyone'] }, STAFF]) {
    assert.equal(statuses([idToken, ADMIN], [idToken]), [503, 200]);
  }
});

test('a real loss of the role ends the session', () => {
  assert.equal(statuses([{}, ADMIN], [{}, {}]), [403, 401]);
  assert.equal(statuses([ADMIN], [{}]), [403, 401]);
  assert.equal(statuses([ADMIN, ADMIN], [STAFF]), [200, 401]);
});

test('an ID token that gives the role needs no UserInfo', () => {
  assert.equal(statuses([{}, ADMIN], [ADMIN]), [200, 200]);
});

test('once no session can be open, the ID token decides', () => {
  const rig = new Rig();
  logIn(rig, [STAFF, ADMIN]);
  rig.advance(MAX_SESSION_MS);
  assert.is(logIn(rig, [STAFF]).body['role'], 'auditor');
});

test.run();
