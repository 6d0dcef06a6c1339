import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PeerHealth } from '../../core/gossip/clocks/peer-health.ts';
import { patch } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { quiet } from '../options/table.ts';
import type { Decision } from '../plan/plan.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { wrongClock } from './wrong-clock.ts';

const OPTIONS = quiet({
  nodes: 2,
  clients: 2,
  flowsPerHour: 0,
  clockCheck: 1,
  clockToleranceSecs: 30,
  gossipIntervalMs: 1000,
  safetySecs: 40,
});
const AT = { atUs: 5 * SECOND, node: 1 };
const STEP = { wallByUs: 300 * SECOND, monoByUs: 0, wallPpm: 0, monoPpm: 0 };
const JUMP: Decision = { kind: 'clock', ...AT, ...STEP, forUs: 0 };
const RESTART: Decision = { kind: 'crash', ...AT, boundary: -1, downUs: SECOND };
const ORDERS = [0, 1].map((client): Decision => {
  const identifiers = [{ type: 'dns', value: `c${client}.example` }];
  return {
    kind: 'client',
    atUs: 35 * SECOND,
    client,
    operation: 'certificate',
    with: { identifiers },
  };
});

/** The invariants that a run with these faults of n1 violates. */
function violatedWith(faults: readonly Decision[]): readonly string[] {
  const plan = { ...defaultPlan(1, OPTIONS), decisions: [...faults, ...ORDERS] };
  const { violations } = run(plan, { ...workloadOf(plan), checkers: [wrongClock] });
  return violations.map(({ invariant }) => invariant);
}

test('a node that saw its jump, or whose peer reports it, must stop serving', () => {
  for (const faults of [[JUMP], [JUMP, RESTART]]) {
    assert.equal(violatedWith(faults), []);
    const undo = patch(PeerHealth, 'checked', () => () => {})();
    try {
      assert.is(violatedWith(faults)[0], 'a node isolated by its clock serves no clients');
    } finally {
      undo();
    }
  }
});

test.run();
