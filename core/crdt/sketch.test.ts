import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../lib/limits.ts';
import { SCHEMA } from '../modules.ts';
import { EMPTY_DIGEST, type Step } from './digest.ts';
import { keyOf, keyText, type StoredRecord } from './record.ts';
import {
  type Cells,
  cellsFromJson,
  cellsToJson,
  differingKeys,
  emptySketch,
  fold,
  sketchAfter,
} from './sketch.ts';
import { HASH } from './testing/hash.ts';

function record(id: string, value = 0): StoredRecord {
  return { kind: 'thing', id, fields: { value }, dot: { origin: 'a.1', seq: 1 } };
}

function many(count: number): readonly StoredRecord[] {
  return Array.from({ length: count }, (_, at) => record(`id-${at}`));
}

function sketch(records: readonly StoredRecord[], ...later: readonly Step[]): Cells {
  const steps = records.map((after) => ({ before: undefined, after }));
  return sketchAfter(SCHEMA, emptySketch(EMPTY_DIGEST), HASH, [...steps, ...later])!.cells;
}

test('a narrow sketch names the missing, extra and changed records among many', () => {
  const ours = sketch([...many(1000), record('changed', 1), record('extra')]);
  const theirs = sketch([...many(1000), record('changed', 2), record('missing')]);
  const keys = differingKeys(ours, fold(theirs, 16), HASH)!;
  assert.equal(keys.map(({ id }) => id).sort(), ['changed', 'extra', 'missing']);
});

test('a sketch depends on neither dots nor history', () => {
  const after = { ...record('a', 2), dot: { origin: 'b.1', seq: 9 } };
  const [a, b] = [record('a', 1), record('b')];
  const changed = sketch([a, b], { before: a, after }, { before: b, after: undefined });
  assert.equal(differingKeys(changed, sketch([record('a', 2)]), HASH), []);
});

test('a sketch that is too narrow names nothing, and the widest names 9,000 records', () => {
  const records = many(9000);
  const theirs = sketch(records);
  assert.is(differingKeys(sketch([]), fold(theirs, LIMITS.sketchWidth / 4), HASH), undefined);
  const keys = differingKeys(sketch([]), theirs, HASH)!;
  assert.equal(keys.map(keyText).sort(), records.map(keyText).sort());
});

test('the longest key survives the wire', () => {
  const longest = { ...record('/~'.repeat(100)), kind: 'z'.repeat(40) };
  const theirs = cellsFromJson(cellsToJson(fold(sketch([longest]), 1)))!;
  assert.equal(differingKeys(sketch([]), theirs, HASH), [keyOf(longest)]);
});

test('an inconsistent sketch, or one with a local record, names nothing', () => {
  const [entry] = fold(sketch([record('a')]), 1);
  assert.is(differingKeys(sketch([]), [entry!, 0n, 0n], HASH), undefined);
  const local = sketch([{ ...record('a'), kind: 'replica.invalid' }]);
  assert.is(differingKeys(sketch([]), local, HASH), undefined);
});

test('malformed cells are rejected', () => {
  for (const cell of ['', '-1', 'x', 1, null, 'f'.repeat(507)])
    assert.is(cellsFromJson(['0', '0', cell]), undefined);
  for (const length of [0, 4, 9, 6 * LIMITS.sketchWidth])
    assert.is(cellsFromJson(new Array(length).fill('0')), undefined);
});

test.run();
