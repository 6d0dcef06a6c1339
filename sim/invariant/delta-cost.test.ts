import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../core/lib/json.ts';
import { onDeltaSent, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import { deltaCost } from './delta-cost.ts';

test('a record that is sent twice is reported', () => {
  const build = onDeltaSent((delta) => {
    const records = delta['records'] as readonly Json[];
    return { ...delta, records: [...records, ...records] };
  });
  assert.match(findingOf(deltaCost, build), 'to a peer that already has it');
});

test('a cursor that stays behind its records is reported', () => {
  const next = { boot: 'other', generation: 0, bulk: [], urgent: [] };
  const build = onDeltaSent((delta) => ({ ...delta, next }));
  assert.match(findingOf(deltaCost, build), 'passes none of its records');
});

test('a correct node passes', () => {
  assert.is(findingOf(deltaCost, UNCHANGED), '');
});

test.run();
