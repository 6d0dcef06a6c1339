import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MUTANTS } from '../mutants/all.ts';
import { runDefective } from '../mutants/prove.ts';
import { quiet } from '../options/table.ts';
import type { Options } from '../plan/options.ts';
import type { Decision, MessageDecision, Plan } from '../plan/plan.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { eventText, outcomeOf, violated } from './run.ts';
import { readScenario, writeScenario } from './scenario.ts';
import { shrink, shrunkScenario } from './shrink.ts';
import { withoutRates } from './shrink-messages.ts';
import { type Attempt, tidied } from './shrink-search.ts';

function planWith(seed: number, options: Partial<Options>): Plan {
  return defaultPlan(seed, quiet({ nodes: 2, clients: 1, safetySecs: 10, ...options }));
}

/** The events of the safety phase, except those that describe faults. */
function traceOf(plan: Plan): { lines: string[]; faults: readonly MessageDecision[] } {
  const lines: string[] = [];
  const { messageFaults } = run(plan, {
    ...workloadOf(plan),
    traceSink: (seen) => {
      const isEarly = seen.atUs < plan.options.safetySecs * 1_000_000;
      if (isEarly && seen.kind !== 'fault') lines.push(`${seen.atUs} ${eventText(seen)}`);
    },
  });
  return { lines, faults: messageFaults! };
}

test('a scenario file that lists the affected messages gives the same run as the rates', () => {
  const plan = planWith(3, {
    ...{ nodes: 3, liars: 1, logSecs: 2, flowsPerHour: 1200, operatorsPerHour: 1200 },
    ...{ lossPpm: 50_000, duplicatePpm: 100_000, reorderPpm: 400_000, corruptPpm: 50_000 },
    linkFaultsPerHour: 1200,
  });
  const drawn = traceOf(plan);
  const fates = [...new Set(drawn.faults.map(({ fate }) => fate))].sort();
  assert.equal(fates, ['altered', 'corrupted', 'duplicated', 'lost', 'reordered']);
  const file = writeScenario({
    why: 'A test.',
    plan: tidied(withoutRates(plan, drawn.faults)),
    expectation: { kind: 'pass' },
    shows: [],
  });
  const listed = traceOf(readScenario(file, 'listed.toml').plan);
  assert.equal(listed.faults, []);
  assert.equal(listed.lines, drawn.lines);
});

test('a bug that needs a duplicate shrinks to one duplicated message', () => {
  const mutant = MUTANTS.find(({ name }) => name === 'accepts a nonce twice')!;
  const attempt: Attempt = (plan, maxEvents) => {
    return outcomeOf(runDefective(mutant, plan, { maxEvents, maxViolations: 1 }));
  };
  const plan = planWith(3, { nodes: 1, safetySecs: 2, duplicatePpm: 500_000 });
  const order: Decision = {
    kind: 'client',
    atUs: 500_000,
    client: 0,
    operation: 'certificate',
    with: { identifiers: [{ type: 'dns', value: 'a.example' }] },
  };
  const shrunk = shrink({ ...plan, decisions: [order] }, attempt, { maxRuns: 60 })!;
  const file = shrunkScenario(shrunk);
  assert.not.match(file, 'Ppm');
  assert.is(file.match(/do = "message"/g)?.length, 1, file);
  assert.match(file, 'from = "c0"\nto = 0\nfate = "duplicated"\ntype = "request"');
  const again = runDefective(mutant, readScenario(file, 'shrunk.toml').plan, {});
  assert.ok(violated(again).includes(shrunk.invariant));
});

/** Shrinks a plan that fails if at least `needed` of its 80 message faults remain. */
function shrunkNeeding(
  needed: number,
  options: Partial<Options>,
  fault: Partial<MessageDecision>,
): Plan {
  const faults = Array.from({ length: 80 }, (_, atUs): MessageDecision => {
    const plain = { fate: 'lost', type: 'page', skip: 0, delayUs: 0, lie: 'none' } as const;
    return { kind: 'message', atUs, from: 2, to: 0, ...plain, ...fault };
  });
  const attempt: Attempt = ({ options: { nodes, lossPpm, liars, liesPpm }, decisions }) => {
    const messageFaults = nodes === 3 && (lossPpm > 0 || liars * liesPpm > 0) ? faults : [];
    const isBroken = nodes === 3 && messageFaults.length + decisions.length >= needed;
    return { invariants: isBroken ? ['planted'] : [], events: 100, brokenAtUs: 0, messageFaults };
  };
  const plan = { seed: 1, options: quiet({ nodes: 3, clients: 0, ...options }), decisions: [] };
  return shrink(plan, attempt, { maxRuns: 300 })!.plan;
}

test('a rate is kept if the failure needs too many messages to list', () => {
  const { options, decisions } = shrunkNeeding(70, { lossPpm: 250_000 }, {});
  assert.equal([options.lossPpm, decisions], [250_000, []]);
});

test('random lies stay off once the altered messages are listed', () => {
  const lie = { fate: 'altered', lie: 'another digest' } as const;
  const { options, decisions } = shrunkNeeding(2, { liars: 1 }, lie);
  assert.equal([options.liars, options.liesPpm, decisions.length], [1, 0, 2]);
});

test('a message decision whose members contradict each other is rejected', () => {
  const head =
    'why = "x"\nexpect = "pass"\n[[decisions]]\nat = "1s"\ndo = "message"\nfrom = 0\nto = 1';
  for (const [members, error] of [
    ['fate = "eaten"', /:8: .*fate must be one of lost, duplicated/],
    ['fate = "lost"\ntype = "pages"', /did you mean page\?/],
    ['fate = "lost"\ndelay = "1s"', /delay needs fate = "reordered"/],
    ['fate = "lost"\nlie = "another digest"', /lie needs fate = "altered"/],
    ['fate = "altered"', /lie is missing/],
    ['fate = "altered"\nlie = "another digest"', /from must be one of the last options.liars/],
  ] as const) {
    assert.throws(() => readScenario(`${head}\n${members}`, 'bad.toml'), error);
  }
});

test.run();
