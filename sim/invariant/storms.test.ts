import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onStep } from '../check/mutant.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';
import { History } from '../testing/history.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { storms } from './storms.ts';

/** Node 0 sends 3,000 sync requests to node 1, `gapUs` apart. */
function flood(gapUs: number, between: (history: History, sent: number) => void = () => {}) {
  const history = new History(storms());
  const header = { exchange: 1, boot: 1, envelope: {} as never };
  const content = { kind: 'ask', ...header, ask: {}, push: null } as const;
  for (let id = 0; id < 3000 && history.findings.length === 0; id++) {
    history.pass(gapUs);
    history.see({
      kind: 'sent',
      atUs: history.world.nowUs,
      message: { id, from: 0, to: 1, content },
    });
    between(history, id);
  }
  return history.findings;
}

test('a storm is reported with its link and the kind of message', () => {
  const [finding] = flood(2000);
  assert.equal(finding?.nodes, [0, 1]);
  assert.match(
    finding!.explanation.at(-1)!,
    /^n0 sends \d+ sync-request messages to n1 in 2\.\d+s/,
  );
  assert.match(flood(0)[0]!.explanation.at(-1)!, 'at one instant');
});

test('requests at the pace of retries, or with commits between them, are not a storm', () => {
  assert.equal(flood(100_000), []);
  assert.equal(
    flood(0, (history, sent) => sent % 500 === 0 && history.commit(1, [])),
    [],
  );
});

test('a node that spins is reported, but not one that drains its backlog after a pause', () => {
  const findings = [0, 5000].map((waiting) => {
    const history = new History(storms());
    const message = { id: 1, from: 1, to: 0, content: { kind: 'hangup', call: 1 } } as const;
    for (let n = 0; n < waiting; n++) history.see({ kind: 'delivered', atUs: 0, message });
    for (let n = 0; n < 15_000; n++) history.step(0, { kind: 'tick' });
    return history.findings.map(({ explanation }) => explanation.at(-1)!.split('; ')[1]);
  });
  assert.equal(findings, [['its last inputs were: tick'], []]);
});

test('a run ends even if a process never returns to its event loop', () => {
  const plan = defaultPlan(1, quiet({ nodes: 1, clients: 0, safetySecs: 1 }), 'kv');
  const build = onStep((_, { env, machine }) => (now, input) => {
    const step = { kind: 'step', atUs: 0, node: machine.index, now, input, effects: [] } as const;
    for (let n = 0; n < 1_000_000; n++) env.observe(step);
    return [];
  });
  const result = run(plan, { ...workloadOf(plan), checkers: [storms], build });
  assert.is(result.violations[0]?.checker, 'storms');
  assert.match(result.failure ?? '', 'must return to its event loop');
});

test.run();
