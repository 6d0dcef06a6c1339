// Voters of the issuance log that lose their databases.

import * as assert from 'uvu/assert';
import { issue } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { entriesOf, LOG } from './logged.ts';

/** A cluster whose log had only the `early` nodes as voters for a while, and has all now. */
function grown(early: readonly string[], late: readonly string[]): Cluster {
  const cluster = new Cluster([...early, ...late], { policy: { log: LOG } }, undefined, true);
  cluster.split(early, late);
  cluster.run(2);
  cluster.rig('a').administer({ kind: 'stop-waiting' });
  cluster.run(40);
  issue(cluster.rig('a'), 'early.example.com');
  cluster.run(6);
  cluster.heal();
  cluster.run(40);
  issue(cluster.rig('a'), 'late.example.com');
  cluster.run(6);
  return cluster;
}

export function empty(cluster: Cluster, node: string): void {
  const voteFile = cluster.rig(node).voteFile!;
  cluster.restart(node, { policy: { log: { ...LOG, voteFile } } });
}

/** All `count` voters of an early batch lose their databases, and must learn it from later members. */
export function recoversEarlyBatch(count: number): void {
  const all = [...'abcdefg'].slice(0, 2 * count + 1);
  const early = all.slice(0, count);
  const cluster = grown(early, all.slice(count));
  const witness = cluster.rig(all.at(-1)!);
  const before = entriesOf(witness);
  for (const node of early) empty(cluster, node);
  cluster.run(40);
  issue(witness, 'after.example.com');
  // Wait for the founder's writer lease to expire.
  cluster.run(200);
  assert.ok(entriesOf(witness).length > before.length);
  assert.equal(entriesOf(witness).slice(0, before.length), before);
  for (const node of early) assert.equal(entriesOf(cluster.rig(node)), entriesOf(witness), node);
}
