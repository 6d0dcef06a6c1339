// Default seeds with a permanent fault catch these mutants, without options of their own.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runDefective } from '../../../mutants/prove.ts';
import { defaultPlan } from '../../../workloads.ts';
import { AVAILABILITY } from './availability.ts';

/** The smallest clusters come first, to save time. */
const PLANS = Array.from({ length: 40 }, (_, index) => defaultPlan(index + 1, {}, 'any'))
  .filter(
    ({ options }) => options.permanentFault > 0 && options.activeSecs + options.realCrypto === 0,
  )
  .sort((a, b) => a.options.nodes - b.options.nodes);

for (const name of [
  'rejects new orders while a member is unreachable',
  'never responds to finalize',
]) {
  test(`default seeds catch the mutant that ${name}`, () => {
    const mutant = AVAILABILITY.find((each) => each.name === name)!;
    const isCaught = PLANS.some((plan) => {
      const { violations } = runDefective(mutant, plan, {});
      return violations.some(({ checker }) => mutant.catchers.includes(checker));
    });
    assert.ok(isCaught);
  });
}

test.run();
