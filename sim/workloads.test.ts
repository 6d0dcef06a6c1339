// What the default swarm plans. Nothing runs here.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { OPTION_NAMES, optionSpec } from './options/table.ts';
import { RETIRED_LIMITS } from './plan/limits.ts';
import { defaultPlan } from './workloads.ts';

const PLANS = Array.from({ length: 40 }, (_, index) => defaultPlan(index + 1, {}, 'any'));
const EXEMPT = Object.keys(RETIRED_LIMITS);

test('the first 40 seeds vary every option', () => {
  const idle = OPTION_NAMES.filter((name) => !EXEMPT.includes(name)).filter((name) => {
    return PLANS.every(({ options }) => options[name] === optionSpec(name).default);
  });
  assert.equal(idle, [], `give ${idle.join(', ')} swarm values, or a place in a focus`);
});

test('nothing is planned for a machine after it was destroyed', () => {
  const later = PLANS.flatMap(({ decisions }) => {
    const lost = decisions.find((decision) => decision.kind === 'destroy');
    if (lost === undefined) return [];
    return decisions
      .filter(({ atUs }) => atUs > lost.atUs)
      .map((decision) => 'node' in decision && decision.node === lost.node);
  });
  assert.ok(later.length > 100);
  assert.not.ok(later.includes(true));
});

test.run();
