// The default swarm catches these mutants without options of their own. To save time, the test runs
// only those of its first 100 seeds whose plans can reach the defect.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runDefective } from '../../../mutants/prove.ts';
import type { Plan } from '../../../plan/plan.ts';
import { defaultPlan } from '../../../workloads.ts';
import { answers } from '../invariant/answers.ts';
import { GUARDS } from './guards.ts';

const DAY_SECS = 86_400;
const PLANS = Array.from({ length: 100 }, (_, index) => defaultPlan(index + 1, {}, 'any'));

const CAN_REACH: { readonly [mutant: string]: (plan: Plan) => boolean } = {
  'never expires a valid authorization': ({ options }) => options.safetySecs > DAY_SECS,
  "skips the order's owner check after a request waits": ({ options, decisions }) => {
    const flows = decisions.filter((decision) => decision.kind === 'client');
    return (
      options.sticky === 0 &&
      flows.some(({ with: { what, whose } }) => {
        return whose === 'other' && /order$|finalize|cancellation|renewed/.test(String(what));
      })
    );
  },
};

for (const [name, canReach] of Object.entries(CAN_REACH)) {
  test(`default seeds catch the mutant that ${name}`, () => {
    const mutant = GUARDS.find((each) => each.name === name)!;
    const plans = PLANS.filter((plan) => plan.options.realCrypto === 0 && canReach(plan));
    assert.ok(
      plans.some(
        (plan) => runDefective(mutant, plan, { checkers: [answers] }).verdict === 'safety',
      ),
    );
  });
}

test.run();
