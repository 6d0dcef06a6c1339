import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { planOf } from '../options/resolve.ts';
import { quiet } from '../options/table.ts';
import { endUs } from '../plan/plan.ts';
import { CA_WINDOWS } from '../races/windows.ts';
import { readScenario, writeScenario } from '../scenario/scenario.ts';
import { defaultPlan } from '../workloads.ts';
import { aimed } from './aim.ts';
import { pause } from './script.ts';

test('default seeds aim at every window, and aim every kind of fault that has a rate', () => {
  const faults = Array.from({ length: 300 }, (_, seed) => defaultPlan(seed, {}, 'any').decisions)
    .flat()
    .flatMap((fault) => ('anyNode' in fault ? [fault] : []));
  const windows = new Set(faults.map(({ when }) => when));
  const missed = Object.keys(CA_WINDOWS).filter((name) => !windows.has(name));
  assert.equal(missed, ['rejecting'], 'only a window that needs --liars may be missed');
  const kinds = [...new Set(faults.map(({ kind }) => kind))].sort().join(' ');
  assert.is(
    kinds,
    'clock clone crash damage disk empty link message partition pause protocol reload restore',
  );
});

test('an aimed fault ends just before or just after a timeout that fits into the run', () => {
  const window = { opens: () => true, timeoutsMs: () => [10_000, 900_000] };
  const faults = Array.from({ length: 50 }, (_, secs) => pause(secs, 0, 1));
  const planner = aimed(
    () => faults,
    { window },
    () => [],
  );
  const { decisions } = planOf(1, quiet({ aimedPpm: 1_000_000 }), [planner]);
  const durationsMs = new Set(decisions.map((fault) => (endUs(fault) - fault.atUs) / 1000));
  assert.equal(
    [...durationsMs].sort((a, b) => a - b),
    [9000, 9900, 9990, 10_010, 10_100, 11_000, 13_000],
  );
});

test('a plan with aimed faults can be saved as a scenario, even if it lasts one second', () => {
  const blank = readScenario('why = "a test"\nexpect = "pass"', 'blank.toml');
  for (const safetySecs of [1, 60]) {
    for (let seed = 1; seed <= 10; seed++) {
      const plan = defaultPlan(seed, { aimedPpm: 1_000_000, dnsTtlSecs: 5, safetySecs }, 'acme');
      const saved = readScenario(writeScenario({ ...blank, plan }), 'saved.toml');
      assert.equal(saved.plan.decisions, plan.decisions);
    }
  }
});

test.run();
