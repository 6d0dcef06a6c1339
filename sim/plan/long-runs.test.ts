import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { Draws } from '../lib/prng.ts';
import { quiet } from '../options/table.ts';
import { partition } from '../timing/script.ts';
import { inBursts, planAbsences } from './long-runs.ts';
import { type Decision, endUs, happens } from './plan.ts';

const DAYS = quiet({ activeSecs: 600, safetySecs: 500_600 });
const pause = (atSecs: number, forSecs: number): Decision => {
  return { kind: 'pause', node: 0, atUs: atSecs * SECOND, forUs: forSecs * SECOND, suspend: false };
};
const spread = (options: typeof DAYS, ...decisions: Decision[]) => {
  return inBursts(() => decisions)(new Draws(1), options);
};

test('decisions of one burst keep their spacing, and the last one still happens', () => {
  const decisions = spread(DAYS, pause(110, 5), pause(112, 1), pause(599, 0));
  assert.equal(decisions.slice(0, 2), [pause(100_110, 5), pause(100_112, 1)]);
  assert.ok(happens(decisions[2]!, DAYS));
});

test('a fault that outlasts its burst ends in the next one', () => {
  assert.equal(spread(DAYS, pause(95, 10)), [pause(95, 100_010)]);
});

test('a firewall keeps its duration', () => {
  const firewall = { ...partition(95, [0], [1], 10), firewall: 'drop' } as const;
  assert.equal(spread(DAYS, firewall), [firewall]);
});

test('without activeSecs, a plan is unchanged', () => {
  assert.equal(spread({ ...DAYS, activeSecs: 0 }, pause(110, 5)), [pause(110, 5)]);
});

test('an absence outlasts the tombstone TTL and the delay of the expiry clock', () => {
  const options = quiet({
    absences: 20,
    partitionsPerHour: 1,
    tombstoneTtlSecs: 40,
    sweepCautionMs: 30_000,
  });
  const absences = planAbsences(new Draws(1), options);
  assert.is(absences.length, 20);
  for (const absence of absences) assert.ok(endUs(absence) - absence.atUs > 70 * SECOND);
  assert.equal(new Set(absences.map(({ kind }) => kind)), new Set(['crash', 'partition']));
});

test.run();
