// What the gate checks besides name policy, which server/node/gate.slow.test.ts covers on every path.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type First, registerValue } from '../../../crdt/lattice.ts';
import type { StoredRecord } from '../../../crdt/record.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import { Client, type JsonBody, path } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { encodeCsr, POLICY, Rig } from '../../../testing/rig.ts';
import type { Profile } from '../../ca/profile.ts';
import type { Policy } from '../policy.ts';
import { gate, type OrderApplication } from './gate.ts';

const [CA] = POLICY.cas;
const NAME = { type: 'dns', value: 'a.example' } as const;
const PROFILE: Profile = {
  description: 'short',
  terms: {
    ca: 'default',
    validityMs: 6 * DAY_MS,
    keyUsages: ['digitalSignature'],
    purposes: ['1.3.6.1.5.5.7.3.1'],
    subject: {},
    hasCommonName: false,
    isRevocable: true,
  },
  allowedIdentifiers: [],
  allowedBindings: [],
  allowedAccounts: [],
};
const withProfile = (change: Partial<Profile>): Partial<Policy> => {
  return { profiles: new Map([['short', { ...PROFILE, ...change }]]) };
};
const OPEN: Policy = {
  ...POLICY,
  ...withProfile({}),
  autoRenewal: { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS },
  mail: {
    from: 'acme@ca.test',
    domains: ['example.com', 'xn--a.com'],
    mailsPerMailboxHour: 9,
    mailsPerAccountHour: 9,
  },
};

const constrained = [{ permitted: {}, excluded: { dns: ['example'] } }];
const TIGHTENED: readonly (readonly [
  Partial<Policy>,
  'invalidProfile' | 'badCSR' | 'rejectedIdentifier' | 'serverInternal',
  RegExp,
  number,
])[] = [
  [{ profiles: new Map() }, 'invalidProfile', /no longer offered/, 400],
  [withProfile({ allowedAccounts: ['other'] }), 'invalidProfile', /not allowed to use/, 400],
  [
    withProfile({ allowedIdentifiers: ['dns:b\\..*'] }),
    'invalidProfile',
    /does not allow a.example/,
    400,
  ],
  [withProfile({ terms: { ...PROFILE.terms, keyTypes: ['ed25519'] } }), 'badCSR', /ed25519/, 400],
  [
    { cas: [{ ...CA, nameConstraints: constrained }] },
    'rejectedIdentifier',
    /name constraints do not allow/,
    403,
  ],
  [{ cas: [{ ...CA, isRevoked: true }] }, 'serverInternal', /"default" was revoked/, 503],
  [{ cas: [{ ...CA, keyHashes: ['leaf-key'] }] }, 'badCSR', /one of the CA's keys/, 400],
  [{ cas: [{ ...CA, validUntilMs: 1 }] }, 'serverInternal', /has expired/, 503],
  [{ cas: [{ ...CA, id: 'other' }] }, 'serverInternal', /is not loaded/, 503],
];

const signed = (rig: Rig): number => rig.effects.filter(({ kind }) => kind === 'issue').length;

test('a change after new-order stops finalize, and the order can be finalized once it is undone', () => {
  const rig = new Rig({ policy: OPEN });
  const client = Client.registered(rig);
  const order = client.order([NAME.value], { profile: 'short' }).body;
  client.prove(order);
  for (const [change, type, detail, status] of TIGHTENED) {
    rig.submit({ kind: 'configure', policy: { ...OPEN, ...change } });
    refused(client.finalize(order), type, detail, status);
  }
  assert.is(signed(rig), 0);
  rig.submit({ kind: 'configure', policy: OPEN });
  assert.is(accepted(client.finalize(order)).body['status'], 'valid');
});

test('the same changes stop the renewals of a STAR order', () => {
  const rig = new Rig({ policy: OPEN });
  const client = Client.registered(rig);
  const renewal = { 'end-date': formatTime(rig.now.wallMs + 30 * DAY_MS), lifetime: 86_400 };
  const order = client.order([NAME.value], { profile: 'short', 'auto-renewal': renewal }).body;
  client.prove(order);
  const url = path(client.finalize(order).body['star-certificate']);
  rig.advance(3 * DAY_MS);
  for (const [change, type, detail, status] of TIGHTENED) {
    rig.submit({ kind: 'configure', policy: { ...OPEN, ...change } });
    refused(client.post(url, undefined), type, detail, status);
  }
  assert.is(signed(rig), 1);
  rig.submit({ kind: 'configure', policy: OPEN });
  accepted(client.post(url, undefined));
});

/** Stops a node while it signs, lets `change` edit its database, and returns the order after a restart. */
function resumed(
  change: (database: Map<string, StoredRecord>, order: StoredRecord, client: Client) => void,
): StoredRecord {
  const rig = new Rig({ issuer: () => undefined });
  const client = Client.registered(rig);
  const body = client.order([NAME.value]).body;
  client.prove(body);
  client.begin(path(body['finalize']), { csr: encodeCsr({ names: [NAME], spkiHash: 'key' }) });
  const [order] = rig.select({ kind: 'order', limit: 1 });
  change(rig.database, order!, client);
  return new Rig({ database: rig.database, metadata: rig.metadata }).record('order', order!.id);
}

const errorOf = (order: StoredRecord): string =>
  JSON.stringify(registerValue(order.fields['error']));

test('an order is not resumed if its account is missing or deactivated', () => {
  const lost = resumed((database, _, { kid }) =>
    database.delete(`account/${kid.split('/').at(-1)}`),
  );
  assert.match(errorOf(lost), /account was not found/);
  const off = resumed((_, __, client) => client.post(path(client.kid), { status: 'deactivated' }));
  assert.match(errorOf(off), /account is deactivated/);
});

test('for an order of an older version, the key is read from the CSR', () => {
  const older = (csr: string) => (database: Map<string, StoredRecord>, order: StoredRecord) => {
    const register = { ...(order.fields['csr'] as First), value: { csr, atMs: 1 } };
    database.set(`order/${order.id}`, { ...order, fields: { ...order.fields, csr: register } });
  };
  const csr = (spkiHash: string): string => encodeCsr({ names: [NAME], spkiHash });
  assert.is(resumed(older(csr('key'))).fields['status'], 'valid');
  assert.match(errorOf(resumed(older(csr('ca-key')))), /one of the CA's keys/);
  assert.match(errorOf(resumed(older('AAAA'))), /cannot be parsed/);
});

test('an order that lacks an authorization for one of its names is never ready', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const body = client.order(['a.example', 'b.example']).body;
  client.prove(body);
  const [order] = rig.select({ kind: 'order', limit: 1 });
  const { at, value } = order!.fields['made'] as { at: string; value: JsonBody };
  for (const authorizations of [[], value['authorizations'].slice(1)]) {
    const fields = { ...order!.fields, made: { at, value: { ...value, authorizations } } };
    const database = new Map(rig.database).set(`order/${order!.id}`, { ...order!, fields });
    client.rig = new Rig({ database, metadata: rig.metadata });
    refused(client.finalize(body), 'orderNotReady', /invalid/);
  }
});

const APPLICATION: OrderApplication = {
  for: 'order',
  policy: OPEN,
  ca: 'default',
  identifiers: [NAME],
  account: { record: { kind: 'account', id: 'a', fields: {} }, status: 'valid' },
  profile: undefined,
  terms: undefined,
  key: { spkiHash: 'key', keyType: 'ec:P-256', isCompromised: false },
};

test('only the canonical spelling of a known type of identifier passes', () => {
  assert.is(gate(APPLICATION, 0), undefined);
  assert.match(gate({ ...APPLICATION, identifiers: [] }, 0)!.detail, /no identifiers/);
  for (const [type, value, detail] of [
    ['dns', 'A.example', /written as "a.example"/],
    ['dns', 'a.example.', /ends with a dot/],
    ['dns', 'bücher.example', /Punycode for IDNs/],
    ['dns', 'xn--a.example', /not a valid internationalized label/],
    ['ip', 'FD00:0::1', /written as "fd00::1"/],
    ['ip', '::ffff:a00:1', /order "10.0.0.1" instead/],
    ['email', 'a@Example.com', /written as "a@example.com"/],
    ['email', 'a@xn--a.com', /not a valid internationalized label/],
    ['email', 'a@other.com', /not in an email domain/],
    ['permanent-identifier', '77', /device attestation is not enabled/],
    ['uri', 'spiffe://example', /not supported/],
  ] as const) {
    const identifiers = [NAME, { type, value } as Identifier];
    assert.match(gate({ ...APPLICATION, identifiers }, 0)?.detail ?? 'allowed', detail, value);
  }
});

test("the CA's own certificates need a CA that has not expired, and names that fit their purpose", () => {
  const ca = { id: 'default', validUntilMs: 10 };
  const check = (holder: 'server' | 'operator', identifiers: readonly Identifier[], nowMs = 9) => {
    return gate({ for: holder, ca, identifiers }, nowMs)?.problem;
  };
  assert.is(check('server', [NAME]), undefined);
  assert.is(check('operator', []), undefined);
  assert.is(check('server', [NAME], 10), 'serverInternal');
  assert.is(check('operator', [], 10), 'serverInternal');
  assert.is(check('server', []), 'rejectedIdentifier');
  assert.is(check('server', [{ type: 'email', value: 'a@example.com' }]), 'rejectedIdentifier');
  assert.is(check('operator', [NAME]), 'rejectedIdentifier');
});

test.run();
