// Checkers account for what they judge and excuse.

import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MUTANTS } from '../../mutants/all.ts';
import { runDefective } from '../../mutants/prove.ts';
import { run } from '../../run.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { workloadOf } from '../../workloads.ts';
import { ALLOWANCES } from '../../world/allowances.ts';
import { coverageGaps } from './swarm.ts';
import { Totals } from './totals.ts';

const FILE = 'scenarios/issuance-log/ordinary-orders-do-not-wait-for-a-stalled-log.toml';
const { plan } = readScenario(readFileSync(FILE, 'utf8'), FILE);
const result = run(plan, workloadOf(plan));

test('the docs explain exactly the allowances that exist', () => {
  const page = readFileSync('docs/internals/reference/allowances.md', 'utf8');
  const names = page.match(/(?<=^\| `)[^`]+/gm)!;
  assert.equal([...names].sort(), [...ALLOWANCES].sort());
});

test('a swarm names the checkers that judged nothing', () => {
  const judged = new Totals();
  judged.add(result.judged);
  const gaps = coverageGaps({ marks: new Totals(), judged }, 'any');
  const idle = ['one-certificate', 'log-completeness', 'merges', 'kv-reads'].filter((name) => {
    return gaps.includes(`judged nothing: ${name}`);
  });
  assert.equal(idle, ['merges', 'kv-reads']);
});

test('a stalled log excuses its missing entries, but not an order that hangs', () => {
  assert.is(result.verdict, 'pass');
  assert.ok(result.excused['stalled-log']);
  const mutant = MUTANTS.find(({ name }) => name === 'never responds to finalize')!;
  assert.is(runDefective(mutant, plan, {}).verdict, 'liveness');
});

test.run();
