import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { prove } from '../../mutants/prove.ts';
import { shrinkDefect } from '../../mutants/shrink.ts';
import { run } from '../../run.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { defaultPlan } from '../../workloads.ts';
import { KV_MUTANTS } from './mutants.ts';
import { KV } from './workload.ts';

const BUSY = { nodes: 3, clients: 4, flowsPerHour: 600, safetySecs: 60, ownershipTtlSecs: 5 };

test('nodes write, delete, merge and take over leases, and store no ACME records', () => {
  const marks = new Set<string>();
  const kinds = new Set<string>();
  for (const seed of [1, 2, 3]) {
    const result = run(defaultPlan(seed, BUSY, 'kv'), {
      ...KV,
      traceSink: (seen) => {
        if (seen.kind !== 'durable') return;
        for (const { records } of seen.changes) for (const { kind } of records) kinds.add(kind);
      },
    });
    assert.is(
      result.verdict,
      'pass',
      `seed ${seed}: ${result.failure ?? result.violations[0]?.explanation}`,
    );
    for (const name of Object.keys(result.marks)) marks.add(name);
  }
  assert.equal(
    KV.requiredMarks.filter((name) => !marks.has(name)),
    [],
  );
  assert.equal([...kinds].sort(), ['kv-entry', 'lease', 'node']);
});

test('a seed always gives the same trace', () => {
  const plan = defaultPlan(4, { ...BUSY, safetySecs: 10 }, 'kv');
  assert.is(run(plan, KV).traceHash, run(plan, KV).traceHash);
});

test('a failure shrinks to a scenario file that reproduces it', () => {
  const mutant = KV_MUTANTS[0]!;
  assert.ok(prove(mutant, 1, mutant.seeds).seeds);
  const shrunk = shrinkDefect(mutant);
  assert.ok(shrunk !== undefined && shrunk.eventsAfter < shrunk.eventsBefore / 4);
});

test('a scenario cannot use the options or decisions of another workload', () => {
  const read = (text: string) => () =>
    readScenario(`why = "w"\nexpect = "pass"\n${text}`, 'x.toml');
  const get = '[[decisions]]\nat = "1s"\ndo = "kv"\nnode = 0\noperation = "get"\nkey = "a"';
  assert.is(read(`workload = "kv"\n${get}`)().plan.workload, 'kv');
  assert.throws(read(get), /do is not part of the acme workload/);
  assert.throws(read('workload = "sql"'), /workload must be one of acme, kv/);
  assert.throws(read('workload = "kv"\n[options]\nliars = 1'), /does not support the option liars/);
});

test.run();
