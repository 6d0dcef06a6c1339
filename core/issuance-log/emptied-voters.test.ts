// What becomes of the issuance log when nodes that have voted on it lose their databases.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, issue } from '../testing/client.ts';
import { Cluster } from '../testing/cluster.ts';
import { entriesOf, LOG } from './testing/logged.ts';

/** A cluster whose log had only the `early` nodes as voters for a while, and has all now. */
function grown(early: readonly string[], late: readonly string[]): Cluster {
  const cluster = new Cluster([...early, ...late], { policy: { log: LOG } }, undefined, true);
  cluster.split(early, late);
  cluster.run(40);
  issue(cluster.rig('a'), 'early.example.com');
  cluster.run(6);
  cluster.mend();
  cluster.run(40);
  issue(cluster.rig('a'), 'late.example.com');
  cluster.run(6);
  return cluster;
}

function empty(cluster: Cluster, node: string): void {
  const besideKey = cluster.rig(node).besideKey!;
  cluster.restart(node, { policy: { log: { ...LOG, besideKey } } });
}

for (const count of [2, 3]) {
  test(`all ${count} voters of an early batch lose their databases, and learn it from later members`, () => {
    const all = [...'abcdefg'].slice(0, 2 * count + 1);
    const early = all.slice(0, count);
    const cluster = grown(early, all.slice(count));
    const witness = cluster.rig(all.at(-1)!);
    const before = entriesOf(witness);
    for (const node of early) empty(cluster, node);
    cluster.run(40);
    issue(witness, 'after.example.com');
    // The lease of the founder on the write slot has to run out.
    cluster.run(200);
    assert.ok(entriesOf(witness).length > before.length);
    assert.equal(entriesOf(witness).slice(0, before.length), before);
    for (const node of early) assert.equal(entriesOf(cluster.rig(node)), entriesOf(witness), node);
  });
}

test('two of five voters lose their databases, and of those who chose a batch only the third has it', () => {
  const cluster = new Cluster([...'abcde'], { policy: { log: LOG } });
  cluster.run(6);
  const client = new Client(cluster.rig('a'));
  client.register();
  cluster.split([...'abc'], [...'de']);
  client.certificate(['a.example.com']);
  cluster.run(6);
  const chosen = entriesOf(cluster.rig('c'));
  assert.ok(chosen.length > entriesOf(cluster.rig('e')).length);
  for (const node of 'ab') empty(cluster, node);
  cluster.mend();
  cluster.run(60);
  for (const node of 'abde') assert.equal(entriesOf(cluster.rig(node)), chosen, node);
});

test.run();
