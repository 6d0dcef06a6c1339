import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../lib/json.ts';
import { SCHEMA } from '../modules.ts';
import { type Columns, matchesSelection, type Selection } from './columns.ts';
import { first, last } from './lattice.ts';
import type { Draft, StoredRecord } from './record.ts';

const AT = '000000000001-0000-a';

function record(kind: string, spec: Json, fields: StoredRecord['fields'] = {}): StoredRecord {
  const dot = { origin: 'a.1', seq: 1 };
  return { kind, id: 'id', fields: { made: first(AT, spec), ...fields }, dot };
}

/** The columns that are not NULL. */
function columnsOf(draft: Draft): Columns {
  const columns = Object.entries(SCHEMA.columnsOf(draft));
  return Object.fromEntries(columns.filter(([, value]) => value !== undefined));
}

const ORDER = record(
  'order',
  {
    account: 'me',
    identifiers: [
      { type: 'dns', value: 'a.example' },
      { type: 'ip', value: '::1' },
    ],
    expiresMs: 100,
  },
  { status: 'pending' },
);

test('a record with an unknown kind or odd content has no columns and causes no error', () => {
  assert.equal(columnsOf({ kind: 'future', id: 'x', fields: {} }), {});
  for (const made of [null, 1, 'text', [], { value: null }]) {
    assert.equal(columnsOf({ kind: 'order', id: 'x', fields: { made } }), {});
  }
  const odd = { account: 1, identifiers: 'none', expiresMs: '5' };
  assert.equal(columnsOf(record('order', odd, { status: 7 })), {});
  assert.equal(columnsOf(record('order', { identifiers: [null, 1, { value: 2 }] })), {
    name: ',,',
  });
});

test('an order has its account, names, status and expiry', () => {
  const expected = { owner: 'me', name: 'a.example,::1', state: 'pending', expiresMs: 100 };
  assert.equal(columnsOf(ORDER), expected);
});

test('an authorization has one name, which includes the asterisk of a wildcard', () => {
  const identifier = { type: 'dns', value: 'a.example' };
  const plain = record('authorization', { account: 'me', identifier, wildcard: false });
  assert.is(columnsOf(plain).name, 'a.example');
  const wildcard = record('authorization', { account: 'me', identifier, wildcard: true });
  assert.is(columnsOf(wildcard).name, '*.a.example');
});

test('an authorization with a challenge in progress counts as processing, until it is decided', () => {
  const busy = { status: 'pending', 'http-01': 'processing' };
  assert.is(columnsOf(record('authorization', {}, busy)).state, 'processing');
  const decided = { status: 'valid', 'http-01': 'valid', 'dns-01': 'processing' };
  assert.is(columnsOf(record('authorization', {}, decided)).state, 'valid');
  const deactivated = { status: 'deactivated', 'http-01': 'processing' };
  assert.is(columnsOf(record('authorization', {}, deactivated)).state, 'deactivated');
});

test('an account is found by the thumbprint of its key', () => {
  const key = last(undefined, AT, { thumbprint: 'abc' });
  const account = record('account', { createdMs: 1 }, { status: 'valid', key });
  assert.equal(columnsOf(account), { name: 'abc', state: 'valid' });
});

test("a certificate's record expires at the end of its validity", () => {
  const spec = { account: 'me', identifiers: [{ type: 'dns', value: 'a' }], notAfterMs: 9 };
  const columns = columnsOf(record('certificate', spec, { status: 'revoked' }));
  assert.equal(columns, { owner: 'me', name: 'a', state: 'revoked', expiresMs: 9 });
});

test('every given condition of a selection must hold', () => {
  const cases: [boolean, Omit<Selection, 'limit'>][] = [
    [false, { kind: 'order', owner: 'you' }],
    [false, { kind: 'order', name: 'a.example' }],
    [false, { kind: 'order', state: 'valid' }],
    [false, { kind: 'order', expiresBeforeMs: 100 }],
    [false, { kind: 'order', expiresAfterMs: 100 }],
    [false, { kind: 'order', owner: 'me', state: 'valid' }],
    [true, { kind: 'order' }],
    [true, { kind: 'order', owner: 'me', name: 'a.example,::1', state: 'pending' }],
    [true, { kind: 'order', expiresBeforeMs: 101 }],
    [true, { kind: 'order', expiresAfterMs: 99 }],
  ];
  for (const [expected, selection] of cases) {
    assert.is(
      matchesSelection(columnsOf(ORDER), { ...selection, limit: 1 }),
      expected,
      JSON.stringify(selection),
    );
  }
});

test('a record without an expiry matches neither a before nor an after condition', () => {
  const forever = columnsOf(record('account', {}));
  assert.not(matchesSelection(forever, { kind: 'account', expiresBeforeMs: 1e15, limit: 1 }));
  assert.not(matchesSelection(forever, { kind: 'account', expiresAfterMs: -1e15, limit: 1 }));
});

test.run();
