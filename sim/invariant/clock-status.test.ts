import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Mutation, onEffect, UNCHANGED } from '../check/mutant.ts';
import { HOUR, SECOND } from '../lib/clock.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import type { Effect } from '../world/types.ts';
import { clockStatus } from './clock-status.ts';

/** Runs two nodes, one of whose clocks jumps by an hour, and returns the first finding. */
function findingOf(build: Mutation): string {
  const jump = { kind: 'clock', atUs: 2 * SECOND, node: 0, wallByUs: HOUR, monoByUs: 0 } as const;
  const options = quiet({ nodes: 2, clients: 0, safetySecs: 5 });
  const plan = {
    ...defaultPlan(1, options, 'kv'),
    decisions: [{ ...jump, forUs: SECOND, wallPpm: 0, monoPpm: 0 }],
  };
  const { violations } = run(plan, { ...workloadOf(plan), checkers: [clockStatus], build });
  return violations[0]?.explanation.at(-1) ?? '';
}

function without(isDropped: (effect: Effect) => boolean): Mutation {
  return onEffect(() => (effect) => (isDropped(effect) ? [] : [effect]));
}

test('a jump must be logged', () => {
  assert.match(findingOf(without(({ kind }) => kind === 'log')), 'does not log a jump');
});

test('a doubt must be stored', () => {
  const forgets = without((one) => one.kind === 'persist' && one.metadata.has('clock/doubt'));
  assert.match(findingOf(forgets), 'does not store its doubt');
});

test('a jump and its correction pass', () => {
  assert.is(findingOf(UNCHANGED), '');
});

test.run();
