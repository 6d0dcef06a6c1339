import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_TERM_LENGTH } from '../../../crdt/columns.ts';
import type { StoredRecord } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';
import { SCHEMA } from '../../../modules.ts';
import { TERMS } from './search-terms.ts';

function at(value: Json): Json {
  return { at: 'stamp', value };
}

function terms(kind: string, fields: StoredRecord['fields']): string[] {
  return (SCHEMA.kind(kind)?.terms?.(fields) ?? []).map(({ term, atMs }) => `${term} ${atMs}`);
}

const SPEC = {
  account: 'Ann',
  spkiHash: 'Abc',
  identifiers: [
    { type: 'dns', value: 'A.example' },
    { type: 'ip', value: '::1' },
  ],
  notBeforeMs: 1,
  notAfterMs: 9,
};

test('a certificate is found by each name, its account and its key, sorted by expiry', () => {
  const found = [
    'name:a.example 9',
    'name:::1 9',
    'account:Ann 9',
    'key:Abc 9',
    'ends 9',
    'issued 1',
  ];
  assert.equal(terms('certificate', { made: at(SPEC), status: 'valid' }), found);
  assert.equal(terms('certificate', { made: at(SPEC), status: 'revoked' }), [
    ...found,
    'revoked 9',
  ]);
});

test('a certificate that has not been issued yet has no search terms', () => {
  assert.equal(terms('certificate', { replaced: at('x') }), []);
});

test('an account is found by its contacts and the thumbprint of its key', () => {
  const fields = {
    made: at({ createdMs: 5 }),
    contact: at(['mailto:Ops@a.example']),
    key: at({ thumbprint: 'Tp' }),
  };
  assert.equal(terms('account', fields), [
    'opened 5',
    'contact:mailto:ops@a.example 5',
    'thumbprint:Tp 5',
  ]);
});

test('a failure is indexed with its reason and time, and a success is not', () => {
  const made = at({ createdMs: 5 });
  const error = at({ type: 'urn:ietf:params:acme:error:dns' });
  assert.equal(terms('authorization', { made, status: 'invalid', error }), ['failed:dns 5']);
  assert.equal(terms('order', { made, status: 'invalid' }), ['failed:other 5']);
  assert.equal(terms('order', { made, status: 'valid' }), []);
});

test('any record from a peer yields a bounded number of short, timestamped terms', async () => {
  const json = fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>;
  const text = fc.oneof(fc.string({ unit: 'binary', maxLength: 400 }), json);
  const spec = fc.record({
    account: text,
    spkiHash: text,
    identifiers: fc.oneof(json, fc.array(fc.record({ value: text }))),
    notBeforeMs: fc.oneof(json, fc.integer()),
    notAfterMs: fc.oneof(json, fc.integer()),
    createdMs: fc.oneof(json, fc.integer()),
  });
  const kind = fc.constantFrom('certificate', 'account', 'order', 'authorization', 'eab');
  const isTerm = (term: string): boolean => {
    return Object.values(TERMS).some((field) => {
      return field.endsWith(':') ? term.startsWith(field) && term !== field : term === field;
    });
  };
  await fc.assert(
    fc.property(kind, spec, json, (of, value, contact) => {
      const fields = { made: at(value as Json), contact: at(contact), status: 'invalid' };
      const found = SCHEMA.kind(of)?.terms?.(fields) ?? [];
      assert.ok(found.length <= 105);
      for (const { term, atMs } of found) {
        assert.ok(isTerm(term) && term.length <= MAX_TERM_LENGTH, term);
        assert.ok(Number.isSafeInteger(atMs));
      }
    }),
  );
});

test.run();
