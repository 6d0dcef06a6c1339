// Default seeds with a permanent fault catch these mutants, without options of their own.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mutantPlan, runDefective } from '../../../mutants/prove.ts';
import { defaultPlan } from '../../../workloads.ts';
import { AVAILABILITY } from './availability.ts';

/** The smallest clusters come first, to save time. */
const PLANS = Array.from({ length: 40 }, (_, index) => defaultPlan(index + 1, {}, 'any'))
  .filter(
    ({ options }) => options.permanentFault > 0 && options.activeSecs + options.realCrypto === 0,
  )
  .sort((a, b) => a.options.nodes - b.options.nodes);

for (const [name, verdict] of Object.entries({
  'rejects new orders while a member is unreachable': 'safety',
  'never responds to finalize': 'liveness',
})) {
  test(`default seeds catch the mutant that ${name}`, () => {
    const mutant = AVAILABILITY.find((each) => each.name === name)!;
    assert.ok(PLANS.some((plan) => runDefective(mutant, plan, {}).verdict === verdict));
  });
}

const REFUSES = AVAILABILITY.find(({ name }) => name.includes('refused for ten minutes'))!;

for (const [idle, options] of Object.entries({
  'a queue that never fills': { parkedInputs: 9999 },
  'a throttle that never queues': { throttleBurst: 31 },
  'a timeout that never expires': { barrierMs: 400, delayUs: 70_000 },
})) {
  test(`${idle} does not excuse ten minutes of 503`, () => {
    const plan = mutantPlan({ ...REFUSES, options: { ...REFUSES.options, ...options } }, 1);
    const [violation] = runDefective(REFUSES, plan, {}).violations;
    assert.is(violation?.invariant, 'nodes serve clients despite a permanent fault');
  });
}

test.run();
