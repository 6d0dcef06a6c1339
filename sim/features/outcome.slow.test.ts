// The checkers that compare whole transactions accept a real run, and object once it is altered.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Checker } from '../check/checker.ts';
import { AKAMU } from '../features.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';
import { defaultPlan } from '../workloads.ts';
import type { Effect } from '../world/types.ts';

const OPTIONS = quiet({ nodes: 1, clients: 2, safetySecs: 30, flowsPerHour: 720, followUps: 1 });

/** The first finding of a checker that sees `to` in place of `from` in the effects of one kind. */
function findingOf(name: string, kind: Effect['kind'], from: string, to: string): string {
  const altered = (effect: Effect): Effect => {
    if (effect.kind !== kind) return effect;
    const text = JSON.stringify(effect);
    return text.includes(from) ? { ...effect, ...JSON.parse(text.replace(from, to)) } : effect;
  };
  const checker = AKAMU.checkers.map((create) => create()).find((each) => each.name === name)!;
  const observe: Checker['observe'] = (seen, world) =>
    checker.observe(
      seen.kind === 'step' ? { ...seen, effects: seen.effects.map(altered) } : seen,
      world,
    );
  const plan = defaultPlan(1, { ...OPTIONS, operatorsPerHour: 720 }, 'acme');
  const { violations } = run(plan, { ...AKAMU, checkers: [() => ({ ...checker, observe })] });
  return violations[0]?.explanation.at(-1) ?? '';
}

const ALTERATIONS = [
  ['transactions', 'respond', 'rel=\\"up', 'rel=\\"down', 'headers.Link is'],
  ['transactions', 'respond', '\\"ready', '\\"pending', 'body.status is "pending"'],
  ['transactions', 'persist', '"wildcard":false', '"wildcard":false,"x":1', 'made.x is 1'],
  ['transactions', 'validate', '"ca.sim"', '"other.sim"', 'request.caaIdentities.0 is'],
  ['transactions', 'issue', '"notBeforeMs":1', '"notBeforeMs":2', 'request.notBeforeMs is'],
  ['results', 'respond', 'Certificate\\":false', 'Certificate\\":true', 'hasCertificate is true'],
  ['results', 'log', '"local operator"', '"nobody"', 'by is "nobody"'],
  ['audit-lines', 'log', '"local operator"', '"nobody"', 'stores no line for'],
] as const;

for (const [name, kind, from, to, expected] of ALTERATIONS) {
  test(`${name} reports an altered ${kind} effect: ${expected}`, () => {
    assert.match(findingOf(name, kind, from, to), expected);
  });
}

test('every edge case gets the response that its table or the model expects', () => {
  const plan = defaultPlan(1, { ...OPTIONS, edgeCases: 60 }, 'acme');
  const { violations, failure, verdict } = run(plan, AKAMU);
  assert.equal(violations, []);
  assert.is(failure, undefined);
  assert.is(verdict, 'pass');
});

test.run();
