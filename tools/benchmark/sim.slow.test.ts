import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MUTANTS } from '../../sim/mutants/all.ts';
import { quiet } from '../../sim/options/table.ts';
import { renderSim, runSim } from './sim.ts';

const options = { seeds: 1, rounds: 1 };

test('the report gives the median rate and every failure', () => {
  const rounds = [10_000, 20_000, 60_000].map((cpuMs) => ({ caught: 40, cpuMs }));
  const failures = ['survived from seed 1: x'];
  const text = renderSim({ options, node: 'v20', mutants: 41, rounds, speedup: 900, failures });
  assert.match(text, /mutants caught per CPU-minute +120\n/);
  assert.match(text, /mutants caught +120 of 123\n/);
  assert.match(text, /FAILURE survived from seed 1: x/);
});

test('a mutant that survives is a failure and does not count as caught', () => {
  const real = MUTANTS[0]!;
  const short = { safetySecs: 2 };
  const harmless = { ...real, name: 'harmless', seeds: 1, patches: [] };
  const mutants = [real, { ...harmless, options: short }];
  const { rounds, failures } = runSim(options, () => {}, mutants, quiet(short));
  assert.is(rounds[0]!.caught, 1);
  assert.equal(failures, ['survived from seed 1: harmless']);
});

test.run();
