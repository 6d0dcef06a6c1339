import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { KV } from '../features/kv/workload.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';

const OPTIONS = quiet({ nodes: 3, liars: 1, liesPpm: 1_000_000, safetySecs: 3, livenessSecs: 1 });

/** A run in which one node forges messages. Its checker's hooks assume honest peers. */
function runWith(hooks: Omit<Checker, 'name'>) {
  const plan = { seed: 1, options: OPTIONS, decisions: [] };
  const checker = { name: 'trusting', assumesHonestPeers: true, ...hooks };
  return run(plan, { ...KV, actors: [], checkers: [() => checker] });
}

const OBJECTS_TO_FORGERIES = on({
  sent: ({ message: { from, original } }, world) =>
    original && nodeFinding(world, 'every wait ends within its bound', from, 'forges a message'),
});

test('a forged message that has reached no node excuses nothing', () => {
  const { violations, excused } = runWith(OBJECTS_TO_FORGERIES);
  assert.is(violations[0]?.checker, 'trusting');
  assert.equal(excused, {});
});

test('once one has, each finding is counted, and so is each error of a checker', () => {
  let cases = 0;
  const { violations, excused } = runWith(
    on({
      step: ({ node }, world) => {
        if (!world.ledger.hasForgery) return undefined;
        if (++cases === 1) throw new Error('the message is malformed');
        return nodeFinding(world, 'every wait ends within its bound', node, 'is misled');
      },
    }),
  );
  assert.ok(violations.every(({ checker }) => checker !== 'trusting'));
  assert.ok(cases > 1);
  assert.equal(excused, { 'forged-data': cases });
});

test('a misled checker that never settles counts once, and does not hold up the run', () => {
  const settled = runWith(on({}));
  const { traceHash, excused } = runWith({ ...on({}), unsettled: () => 'it is misled' });
  assert.is(traceHash, settled.traceHash);
  assert.equal([settled.excused, excused], [{}, { 'forged-data': 1 }]);
});

test.run();
