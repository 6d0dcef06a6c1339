import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../lib/json.ts';
import { SCHEMA } from '../modules.ts';
import { runs } from '../testing/property-runs.ts';
import { sameJson } from './canonical.ts';
import { compare, joinFields, mergeRecord } from './merge.ts';
import type { Fields, StoredRecord } from './record.ts';
import { MAX_UNKNOWN_FIELDS } from './schema.ts';
import { fieldsOf } from './testing/values.ts';

const KINDS = SCHEMA.kinds.map(({ name }) => name);
const RUNS = runs(300);

/** A tombstone has no other fields: `join` with nothing brings any content into that form. */
function formed(kind: string, fields: Fields): Fields {
  return joinFields(SCHEMA, kind, fields, fields);
}

for (const kind of [...KINDS, 'kind-of-tomorrow']) {
  const known = KINDS.includes(kind) ? kind : 'lease';
  const fields = fieldsOf(known).map((content) => formed(kind, content));
  const join = (a: Fields, b: Fields): Fields => joinFields(SCHEMA, kind, a, b);
  const same = (a: Fields, b: Fields, law: string): void => {
    assert.ok(
      sameJson(a as Json, b as Json),
      `not ${law}:\n${JSON.stringify(a)}\n${JSON.stringify(b)}`,
    );
  };

  test(`${kind}: join is commutative, associative and idempotent`, async () => {
    await fc.assert(
      fc.property(fields, fields, fields, (a, b, c) => {
        same(join(a, b), join(b, a), 'commutative');
        same(join(join(a, b), c), join(a, join(b, c)), 'associative');
        same(join(a, a), a, 'idempotent');
      }),
      RUNS,
    );
  });

  test(`${kind}: join is the least upper bound, and compare agrees with it`, async () => {
    await fc.assert(
      fc.property(fields, fields, fields, (a, b, c) => {
        const joined = join(a, b);
        const isBelow = (x: Fields, y: Fields): boolean => {
          return ['equal', 'less'].includes(compare(SCHEMA, kind, x, y));
        };
        assert.ok(isBelow(a, joined) && isBelow(b, joined), 'above both');
        if (isBelow(a, c) && isBelow(b, c)) assert.ok(isBelow(joined, c), 'the least such');
        assert.is(isBelow(a, b), sameJson(joined as Json, b as Json), 'a ≤ b ⇔ a ∨ b = b');
        assert.is(compare(SCHEMA, kind, a, b) === 'equal', sameJson(a as Json, b as Json));
        // Monotonicity: growing one side never shrinks the join.
        assert.ok(isBelow(join(a, c), join(joined, c)));
      }),
      RUNS,
    );
  });

  test(`${kind}: the join of two valid records is valid`, async () => {
    await fc.assert(
      fc.property(fields, fields, (a, b) => {
        assert.is(SCHEMA.malformed(kind, 'id', a), undefined);
        assert.is(SCHEMA.malformed(kind, 'id', join(a, b)), undefined);
      }),
      RUNS,
    );
  });

  test(`${kind}: no merge moves a status ladder backwards`, async () => {
    await fc.assert(
      fc.property(fields, fields, (a, b) => {
        const joined = join(a, b);
        if (SCHEMA.isDeletable(kind) && 'deleted' in joined) return;
        for (const [field, { values }] of Object.entries(SCHEMA.kind(kind)?.fields ?? {})) {
          if (values === undefined || a[field] === undefined) continue;
          const rungs: readonly Json[] = values;
          assert.ok(rungs.indexOf(joined[field]!) >= rungs.indexOf(a[field]!));
        }
      }),
      RUNS,
    );
  });
}

const record = (fields: Fields, origin: string, seq: number): StoredRecord => {
  return { kind: 'account', id: 'a', fields, dot: { origin, seq } };
};
const NEXT = { origin: 'me.1', seq: 9 };

test('revocation wins over a concurrent deactivation', () => {
  const ours = record({ status: 'deactivated' }, 'me.1', 1);
  const { outcome, record: merged } = mergeRecord(
    SCHEMA,
    ours,
    record({ status: 'revoked' }, 'b.1', 1),
    NEXT,
  );
  assert.is(outcome, 'adopt');
  assert.is(merged.fields['status'], 'revoked');
});

test('the winning side keeps its dot, and a conflict becomes a new event', () => {
  const low = { status: 'valid' };
  const high = { status: 'revoked' };
  const other = { status: 'valid', eab: { at: '000000000001-0000-a', value: 1 } };
  assert.equal(mergeRecord(SCHEMA, undefined, record(low, 'b.1', 3), NEXT).record.dot.seq, 3);
  assert.equal(mergeRecord(SCHEMA, record(low, 'me.1', 1), record(high, 'b.1', 3), NEXT), {
    outcome: 'adopt',
    record: record(high, 'b.1', 3),
  });
  assert.equal(mergeRecord(SCHEMA, record(high, 'me.1', 1), record(low, 'b.1', 3), NEXT), {
    outcome: 'keep',
    record: record(high, 'me.1', 1),
  });
  const { outcome, record: joined } = mergeRecord(
    SCHEMA,
    record(high, 'me.1', 1),
    record(other, 'b.1', 3),
    NEXT,
  );
  assert.is(outcome, 'join');
  assert.equal(joined.dot, NEXT);
  assert.equal(joined.fields, { ...other, ...high });
});

test('equal content keeps the local dot, so that no cursor skips it', () => {
  const ours = record({ status: 'valid' }, 'z.1', 8);
  assert.is(mergeRecord(SCHEMA, ours, record({ status: 'valid' }, 'a.1', 1), NEXT).record, ours);
});

test('a deleted record stays deleted, whatever is merged into it', () => {
  const deleted = { deleted: { at: '000000000001-0000-a', value: true }, born: 'a.1:1' };
  const joined = joinFields(SCHEMA, 'operator', deleted, { status: 'active', born: 'a.1:1' });
  assert.equal(joined, deleted);
  assert.is(compare(SCHEMA, 'operator', { status: 'disabled' }, { ...deleted }), 'less');
});

test('kinds without deletion ignore a field of that name', () => {
  const joined = joinFields(
    SCHEMA,
    'account',
    { status: 'valid' },
    { deleted: { at: 'x', value: 1 } },
  );
  assert.is(joined['status'], 'valid');
});

test('names from the prototype are neither kinds nor fields of the schema', () => {
  assert.is(SCHEMA.latticeOf('constructor', 'prototype'), SCHEMA.latticeOf('nothing', 'nothing'));
  assert.is(SCHEMA.malformed('constructor', 'x', { valueof: 1 }), undefined);
  assert.is(SCHEMA.malformed('__proto__', 'x', {}), 'kind');
  assert.is(SCHEMA.malformed('account', 'x', JSON.parse('{"__proto__": 1}')), 'field name');
});

test('too many unknown fields are rejected, and joining two halves stays within the limit', () => {
  const many = (prefix: string): Fields => {
    return Object.fromEntries(
      Array.from({ length: MAX_UNKNOWN_FIELDS }, (_, i) => [`${prefix}${i}`, i]),
    );
  };
  assert.is(SCHEMA.malformed('account', 'x', { ...many('u'), extra: 1 }), 'unknown fields');
  const joined = joinFields(SCHEMA, 'account', { ...many('u'), status: 'valid' }, many('a'));
  assert.is(SCHEMA.malformed('account', 'x', joined), undefined);
  assert.is(joined['status'], 'valid');
  assert.is(compare(SCHEMA, 'account', many('u'), joined), 'less');
});

test('an unknown field named "constructor" merges like any other', () => {
  const fields = { constructor: 1 };
  assert.is(SCHEMA.malformed('account', 'x', fields), undefined);
  assert.ok(sameJson(joinFields(SCHEMA, 'account', {}, fields), fields));
  assert.ok(sameJson(joinFields(SCHEMA, 'account', fields, {}), fields));
  assert.is(compare(SCHEMA, 'account', fields, {}), compare(SCHEMA, 'account', { other: 1 }, {}));
  assert.is(compare(SCHEMA, 'account', {}, fields), compare(SCHEMA, 'account', {}, { other: 1 }));
});

test.run();
