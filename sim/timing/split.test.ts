import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Options } from '../plan/options.ts';
import { endUs, type Plan } from '../plan/plan.ts';
import { defaultPlan } from '../workloads.ts';

const plans = (overrides: Partial<Options>): Plan[] =>
  Array.from({ length: 40 }, (_, seed) => defaultPlan(seed, overrides, 'any'));
const has = ({ decisions }: Plan, kind: string) => decisions.some((one) => one.kind === kind);

function hasWritesOnBothSides({ decisions }: Plan): boolean {
  return decisions.some((cut) => {
    if (cut.kind !== 'partition' || !cut.bothWays || 'when' in cut) return false;
    const during = decisions.filter(({ atUs }) => atUs > cut.atUs && atUs < endUs(cut));
    const writers = during.flatMap((one) => {
      if (one.kind === 'kv' && one.operation === 'put') return [one.node];
      return one.kind === 'client' && one.operation === 'certificate' ? [one.with['node']] : [];
    });
    return [cut.from, cut.to].every((side) => side.some((node) => writers.includes(node)));
  });
}

test('five or more nodes get skew, a join, and a partition with writes on both sides', () => {
  const drawn = plans({ focus: 0 }).filter(({ options }) => options.nodes >= 5);
  assert.ok(drawn.length > 0);
  const given = [{ nodes: 5 }, { nodes: 6, safetySecs: 3 }, { nodes: 12 }].flatMap(plans);
  for (const plan of [...drawn, ...given]) {
    const found = [plan.options.skewMs > 0, has(plan, 'join'), hasWritesOnBothSides(plan)];
    assert.equal(found, [true, true, true], `seed ${plan.seed}, ${plan.options.nodes} nodes`);
  }
});

test('options switch each of them off', () => {
  for (const plan of plans({ nodes: 5, skewMs: 0, joins: 0, partitionsPerHour: 0 })) {
    assert.not(plan.options.skewMs > 0 || has(plan, 'join') || has(plan, 'partition'));
  }
});

test('some runs of four nodes have none of them', () => {
  const unskewed = plans({ nodes: 4 }).filter(({ options }) => options.skewMs === 0);
  assert.ok(unskewed.some((plan) => !has(plan, 'join') && !has(plan, 'partition')));
});

test.run();
