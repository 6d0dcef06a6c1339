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
  older: 1,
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
/** Release 0.3 is the first that tells a peer of its jump. */
const WITHOUT_REPORTS = 2;
const WITH_REPORTS = 3;

/** Runs n0 with an earlier release, and n1 with the current one and these faults. */
function runWith(olderRelease: number, faults: readonly Decision[]) {
  const plan = {
    ...defaultPlan(1, { ...OPTIONS, olderRelease }),
    decisions: [...faults, ...ORDERS],
  };
  return run(plan, { ...workloadOf(plan), checkers: [wrongClock] });
}

test('a node that missed its jump is excused if its peer cannot report it', () => {
  const { violations, excused } = runWith(WITHOUT_REPORTS, [JUMP, RESTART]);
  assert.equal(violations, []);
  assert.ok(excused['earlier-release']! > 0);
});

test('a node that saw its jump, or whose peer reports it, must stop serving', () => {
  const undo = patch(PeerHealth, 'checked', () => () => {})();
  try {
    const runs = [runWith(WITHOUT_REPORTS, [JUMP]), runWith(WITH_REPORTS, [JUMP, RESTART])];
    for (const { violations } of runs)
      assert.is(violations[0]?.invariant, 'a node isolated by its clock serves no clients');
  } finally {
    undo();
  }
});

test.run();
