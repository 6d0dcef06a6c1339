import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JsonObject } from '../../lib/json.ts';
import { DAY_MS } from '../../lib/time.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import type { OrderRules } from '../acme/contract/rules.ts';
import { defaultTerms } from '../acme/orders/profile.ts';
import { enrollmentOf, workloadOf } from '../acme/records/enrolled.ts';
import { ACCOUNT } from '../acme/records/kinds.ts';
import { orderRules } from '../acme/testing/rules.ts';
import type { Profile } from '../ca/profile.ts';
import type { Credential, TokenRule } from './contract.ts';
import { readTemplate } from './name-template.ts';
import {
  auditText,
  command,
  count,
  enroll,
  enrolled,
  holding,
  refuses,
  slowly,
  specOf,
} from './testing/device.ts';

const ISSUER = 'https://issuer.test';
const VPN = { label: 'vpn', names: [] };
const PROFILE: Profile = {
  description: '',
  terms: defaultTerms(POLICY.cas[0]),
  allowedIdentifiers: ['email:.+', 'dns:.+'],
  allowedBindings: [],
  allowedAccounts: ['manual'],
};

/** Gives the profile `vpn` a section for people, or else for workloads. */
function withSection(
  rig: Rig,
  credential: TokenRule['credential'] = 'login',
  templates = ['email:{email:user}@example.com'],
): Rig {
  const names = templates.map(readTemplate).flatMap((each) => (each.ok ? each.value : []));
  const claims = new Map([['groups', ['staff', 'contractors']]]);
  const tokens = new Map([['vpn', { credential, issuer: ISSUER, audience: 'ca', claims, names }]]);
  const profiles = new Map([['vpn', PROFILE]]);
  rig.configure({ profiles, tokens });
  return rig;
}

function rigWith(rules: Partial<OrderRules> = {}): Rig {
  return withSection(new Rig({ policy: { rules: orderRules(rules) } }));
}

function claimsOf(rig: Rig, change: JsonObject): JsonObject {
  const exp = rig.node.context.now.wallMs / 1000 + 300;
  const own = { groups: ['staff'], email: 'jane@example.com', email_verified: true };
  return { iss: ISSUER, aud: 'ca', sub: 'u1', exp, ...own, ...change };
}

function login(rig: Rig, change: JsonObject = {}): Credential {
  return { type: 'login', claims: claimsOf(rig, change) };
}

function bearer(rig: Rig, change: JsonObject = {}): Credential {
  return { type: 'token', claims: claimsOf(rig, change) };
}

function contactOf(rig: Rig, account: string): readonly string[] | undefined {
  return ACCOUNT.read(rig.record('account', account), 'contact');
}

test('a section accepts either logins or bearer tokens', () => {
  const rig = rigWith();
  refuses(rig, 401, /accepts no tokens/, bearer(rig), VPN);
  enrolled(rig, login(rig), VPN);
  withSection(rig, 'token');
  refuses(rig, 401, /accepts no tokens/, login(rig), VPN);
  enrolled(rig, bearer(rig), VPN);
});

test('a login gets nothing if its section becomes one for workloads during signing', () => {
  const rig = rigWith();
  const response = slowly(rig, login(rig), VPN);
  withSection(rig, 'token');
  assert.equal([response().status, count(rig, 'certificate'), count(rig, 'account')], [401, 0, 0]);
});

test('any value of a required claim admits, and only operators learn the values', () => {
  for (const credential of [login, bearer]) {
    const rig = withSection(new Rig(), credential === login ? 'login' : 'token');
    for (const groups of ['staff', 'contractors', ['all', 'contractors']]) {
      enrolled(rig, credential(rig, { groups }), VPN);
    }
    for (const groups of ['all', 'Staff', 'staf', 'staff,contractors', ['all', 'guests']]) {
      const sent = credential(rig, { groups });
      const { body } = refuses(rig, 403, /"groups" must have a configured value$/, sent, VPN);
      assert.match(body['explanation'], 'expected "staff" or "contractors", got "');
    }
  }
});

test("a person's address keeps its local part, and may have an apostrophe or a plus sign", () => {
  const rig = rigWith();
  for (const [email, value] of Object.entries({
    "o'brien@example.com": "o'brien@example.com",
    'jane+vpn@example.com': 'jane+vpn@example.com',
    'Jane@Example.com': 'Jane@example.com',
  })) {
    const reply = enrolled(rig, login(rig, { email }), VPN);
    const names = [{ type: 'email', value }];
    assert.equal([specOf(rig, reply).identifiers, reply.body['names']], [names, names]);
  }
  refuses(rig, 403, /"email" must be a name of/, login(rig, { email: 'a/cn=b@example.com' }), VPN);
  refuses(rig, 403, /must be one verified address/, login(rig, { email_verified: false }), VPN);
});

test('the allowed names for hosts keep no address out, but a denied name does', () => {
  const rig = rigWith({ permitted: { dns: ['.internal.example.com'], ip: [] } });
  enrolled(rig, login(rig), VPN);
  enrolled(withSection(rig, 'token'), bearer(rig, { sub: 'u2' }), VPN);
  const denying = rigWith({ excluded: { dns: ['example.com'] } });
  refuses(denying, 403, /is excluded/, login(denying), VPN);
});

test('a refusal says why a claim that the issuer has does not count', () => {
  const rig = rigWith();
  const without = (claim: string, more: JsonObject = {}): Credential => {
    const { [claim]: _, ...claims } = claimsOf(rig, more);
    return { type: 'login', claims };
  };
  for (const [credential, reason] of [
    [without('email_verified'), /"email_verified" is missing$/],
    [login(rig, { email_verified: 'false' }), /"email_verified" is not true$/],
    [without('email', { email_verified: false }), /"email" is missing$/],
    [without('groups', { _claim_names: { groups: 'src1' } }), /only a link.*too many groups$/],
  ] as const) {
    refuses(rig, 403, reason, credential, VPN);
  }
});

test("a workload's address may differ only in the case of its domain", () => {
  const rig = withSection(new Rig(), 'token');
  for (const email of ["o'brien@example.com", 'jane+vpn@example.com']) {
    refuses(rig, 403, /"email" must be a name of/, bearer(rig, { email }), VPN);
  }
  const { identifiers } = specOf(rig, enrolled(rig, bearer(rig, { email: 'J@Example.com' }), VPN));
  assert.equal(identifiers, [{ type: 'email', value: 'J@example.com' }]);
});

test("a login marks its account, certificate and order, and audits the provider's subject", () => {
  const rig = rigWith();
  const reply = enrolled(rig, login(rig), VPN);
  const { account, order } = specOf(rig, reply);
  assert.match(order, /^login\//);
  const records = [rig.record('account', account), rig.record('certificate', reply.body['serial'])];
  for (const record of records) {
    assert.is(enrollmentOf(record), 'login');
    assert.equal(workloadOf(record), { profile: 'vpn', issuer: ISSUER, subject: 'u1' });
  }
  assert.match(auditText(rig), /authorized by a token[^\n]*"subject":"u1"/);
});

test("an account's contact follows the certificate's addresses, and each change is audited", () => {
  const templates = ['email:{email:user}@example.com', 'email:{sub}@id.test', 'dns:{sub}.id.test'];
  const rig = withSection(new Rig(), 'login', templates);
  for (const [email, user, changes] of [
    ['jane@example.com', 'jane', 0],
    ['jane@EXAMPLE.com', 'jane', 0],
    ['doe@example.com', 'doe', 1],
    ['doe@example.com', 'doe', 1],
  ] as const) {
    const { account } = specOf(rig, enrolled(rig, login(rig, { email }), VPN));
    assert.equal(contactOf(rig, account), [`mailto:${user}@example.com`, 'mailto:u1@id.test']);
    assert.is(auditText(rig).split('account contact changed').length - 1, changes);
  }
  assert.is(count(rig, 'account'), 1);
});

test('a subject keeps its account when its section becomes one for people', () => {
  const rig = withSection(new Rig(), 'token');
  const { account } = specOf(rig, enrolled(rig, bearer(rig), VPN));
  assert.equal(contactOf(rig, account), []);
  withSection(rig);
  const reply = enrolled(rig, login(rig), VPN);
  assert.is(specOf(rig, reply).account, account);
  assert.is(enrollmentOf(rig.record('certificate', reply.body['serial'])), 'login');
  assert.equal(contactOf(rig, account), ['mailto:jane@example.com']);
});

test('a subject that was deactivated as a workload cannot log in', () => {
  const rig = withSection(new Rig(), 'token');
  const { account } = specOf(rig, enrolled(rig, bearer(rig), VPN));
  command(rig, { kind: 'deactivate', account });
  withSection(rig);
  refuses(rig, 403, /subject is deactivated/, login(rig), VPN);
});

test('deactivation bars a person on every node, whatever their address and key', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [withSection(cluster.rig('a')), withSection(cluster.rig('b'))];
  const { account } = specOf(a, enrolled(a, login(a), VPN));
  command(a, { kind: 'deactivate', account });
  for (const email of ['jane@example.com', 'doe@example.com']) {
    const { status, body } = enroll(b, login(b, { email }), { ...VPN, key: 'new' });
    assert.is(status, 403);
    assert.match(body['error'], 'subject is deactivated');
  }
  enrolled(b, login(b, { sub: 'u2', email: 'joe@example.com' }), VPN);
});

test('after a revocation for keyCompromise, a person can enroll with a new key only', () => {
  const rig = rigWith();
  const lost = enrolled(rig, login(rig), VPN);
  command(rig, { kind: 'revoke', serial: lost.body['serial'], reason: 1 });
  assert.match(enroll(rig, login(rig), VPN).body['error'], /compromise/);
  const next = accepted(enroll(rig, login(rig), { ...VPN, key: 'new' }));
  assert.is(specOf(rig, next).account, specOf(rig, lost).account);
  assert.is(count(rig, 'certificate'), 2);
});

test("a person's certificate cannot renew over EST, even if it has a hostname", () => {
  const rig = withSection(new Rig(), 'login', ['dns:{sub}.id.test']);
  const certificate = holding(enrolled(rig, login(rig), VPN));
  for (const names of [['u1.id.test'], []]) {
    refuses(rig, 403, /cannot renew itself; log in again$/, certificate, { names });
  }
});

test('rate limits count a login', () => {
  const from = { ...VPN, client: '10.0.0.1' };
  const colleague = { sub: 'u2', email: 'joe@example.com' };
  for (const [rules, next] of [
    [{ ordersPerHour: 1 }, { email: 'doe@example.com' }],
    [{ nameOrdersPerHour: 1 }, { sub: 'u2', email: 'jane@Example.com' }],
    [{ clientOrdersPerHour: 1 }, colleague],
    [{ clientAccountsPerHour: 1 }, colleague],
  ] as const) {
    const rig = rigWith(rules);
    enrolled(rig, login(rig), from);
    refuses(rig, 429, /limit of 1 /, login(rig, next), from);
    enrolled(rig, login(rig, { sub: 'u3', email: 'ann@example.com' }), VPN);
    rig.advance(DAY_MS);
    enrolled(rig, login(rig, next), from);
  }
});

test.run();
