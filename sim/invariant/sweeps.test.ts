import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onCommit, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import { sweeps } from './sweeps.ts';

const SWEEPING = {
  tombstoneTtlSecs: 1,
  sweepIntervalMs: 1000,
  sweepCautionMs: 5000,
  safetySecs: 20,
  flowsPerHour: 3600,
  gossipIntervalMs: 400,
};

test('a tombstone that outlasts its sweeps is reported', () => {
  const build = onCommit((apply, changes) => apply({ ...changes, forget: [] }));
  assert.match(findingOf(sweeps, build, SWEEPING), 'was due at its last 3 sweeps');
});

test('a correct node passes', () => {
  assert.is(findingOf(sweeps, UNCHANGED, SWEEPING), '');
});

test.run();
