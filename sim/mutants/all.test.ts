import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ruleOf } from '../check/mutant.ts';
import { MUTANTS } from './all.ts';

function repeated(values: readonly string[]): readonly string[] {
  return values.filter((value, index) => values.indexOf(value) < index);
}

test('no rule has two mutants', () => {
  assert.equal(repeated(MUTANTS.map(ruleOf)), []);
});

test('mutants have unique names', () => {
  assert.equal(repeated(MUTANTS.map(({ name }) => name)), []);
});

test.run();
