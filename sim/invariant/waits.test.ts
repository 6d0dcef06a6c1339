import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onEffect, onStep, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import type { Effect } from '../world/types.ts';
import { waits } from './waits.ts';

function without(kind: Effect['kind']) {
  return onEffect(() => (effect) => (effect.kind === kind ? [] : [effect]));
}

test('a command that is neither answered nor parked is reported', () => {
  assert.match(findingOf(waits, without('result')), 'open requests, but');
});

test('a second answer is reported', () => {
  const build = onEffect(
    () => (effect) => (effect.kind === 'result' ? [effect, effect] : [effect]),
  );
  assert.match(findingOf(waits, build), 'answered or abandoned before');
});

test('an answer that is never released is reported', () => {
  assert.match(findingOf(waits, without('release')), 'holds its answer');
});

test('a node that asks for its ticks too late is reported', () => {
  const build = onStep((step) => (now, input) => {
    return step(now, input).map((effect) => {
      return effect.kind === 'wake' ? { ...effect, monoMs: effect.monoMs + 3_600_000 } : effect;
    });
  });
  assert.match(findingOf(waits, build), 'no tick');
});

test('a correct node passes', () => {
  assert.is(findingOf(waits, UNCHANGED), '');
});

test.run();
