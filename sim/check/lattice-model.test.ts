import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { field, kind } from '../../core/crdt/kind.ts';
import { Schema } from '../../core/crdt/schema.ts';
import type { Json } from '../../core/lib/json.ts';
import { isAtMost } from './lattice-model.ts';

const { max, set, lease } = field;
const fields = { status: field.status('b', 'a'), first: field.first(), last: field.last() };
const SCHEMA = new Schema([
  kind('all', { fields: { ...fields, max, set, lease }, journal: 'never' }),
]);
const [EARLY, LATE] = ['000000000001-0000-n1', '000000000002-0000-n0'];
const CLAIM = { epoch: 1, claimedAt: LATE, node: 'n1', renewals: 0, released: false };

/** For each lattice, values in ascending order. */
const CHAINS: { readonly [field: string]: readonly Json[] } = {
  status: ['b', 'a'],
  max: [2, 10],
  set: [[], ['b'], ['a', 'b']],
  first: [
    { at: LATE, value: 1 },
    { at: EARLY, value: 3 },
    { at: EARLY, value: 2 },
  ],
  last: [
    { version: 1, at: LATE, value: 9 },
    { version: 2, at: EARLY, value: 8 },
    { version: 2, at: LATE, value: 1 },
    { version: 2, at: LATE, value: 2 },
  ],
  lease: [
    CLAIM,
    { ...CLAIM, renewals: 5 },
    { ...CLAIM, released: true },
    { ...CLAIM, node: 'n0' },
    { ...CLAIM, claimedAt: EARLY },
    { ...CLAIM, epoch: 2 },
  ],
};

for (const [name, chain] of Object.entries(CHAINS)) {
  test(`the model and the core agree on the order of ${name}`, () => {
    // An unknown field is ordered by the shape of its values, which a status does not show.
    for (const as of name === 'status' ? [name] : [name, 'unknown']) {
      for (const [i, a] of chain.entries()) {
        for (const [k, b] of chain.entries()) {
          assert.is(isAtMost(SCHEMA, 'all', as, a, b), i <= k, `${as} ${i} ${k}`);
          assert.is(SCHEMA.latticeOf('all', as).leq(a, b), i <= k, `core: ${as} ${i} ${k}`);
        }
      }
    }
  });
}

test('a full set includes the members that it has cut off', () => {
  const full = Array.from({ length: 256 }, (_, at) => `m${1000 + at}`);
  assert.is(isAtMost(SCHEMA, 'all', 'set', ['z'], full), true);
  assert.is(isAtMost(SCHEMA, 'all', 'set', ['a'], full), false);
  assert.is(isAtMost(SCHEMA, 'all', 'set', ['z'], full.slice(1)), false);
});

test.run();
