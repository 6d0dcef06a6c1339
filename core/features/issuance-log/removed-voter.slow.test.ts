// What happens to the issuance log when nodes that have voted on it are removed.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, issue } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import type { Rig } from '../../testing/rig.ts';
import { entriesOf, LOG } from './testing/logged.ts';

test('a batch that one node signed alone is never re-signed, whatever the removed node remembers', () => {
  const cluster = new Cluster(['a', 'b'], { policy: { log: LOG } });
  cluster.run(6);
  issue(cluster.rig('a'), 'a.example.com');
  cluster.run(6);
  const { database, metadata } = cluster.rig('a');
  const backup = { database: new Map(database), metadata: new Map(metadata) };
  // The other node is down, and does not learn that it was removed.
  const off = cluster.rig('b');
  cluster.stop('b');
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  cluster.run(6);
  issue(cluster.rig('a'), 'b.example.com');
  cluster.run(6);
  const before = entriesOf(cluster.rig('a'));
  const policyOf = ({ voteFile }: Rig) => ({ log: { ...LOG, voteFile: voteFile! } });
  cluster.restart('a', { ...backup, policy: policyOf(cluster.rig('a')) });
  cluster.restart('b', { database: off.database, metadata: off.metadata, policy: policyOf(off) });
  cluster.run(6);
  issue(cluster.rig('a'), 'c.example.com');
  cluster.run(12);
  for (const name of ['a', 'b']) {
    const after = entriesOf(cluster.rig(name));
    assert.equal(after, before.slice(0, after.length), name);
  }
  assert.ok(cluster.rig('a').logs.some(({ message }) => /issuance log stalled/.test(message)));
});

test('a new node learns the log while its founder is down, and follows it through removals', () => {
  const cluster = new Cluster(['a', 'b', 'c', 'd', 'e'], { policy: { log: LOG } });
  cluster.split(['a', 'b', 'c', 'd'], ['e']);
  cluster.run(6);
  issue(cluster.rig('a'), 'a.example.com');
  cluster.run(6);
  cluster.stop('a');
  cluster.heal();
  cluster.run(40);
  assert.equal(entriesOf(cluster.rig('e')), entriesOf(cluster.rig('b')));
  for (const node of ['c', 'd', 'a']) {
    cluster.rig('b').administer({ kind: 'remove', node });
    cluster.run(4);
  }
  cluster.run(40);
  assert.ok(entriesOf(cluster.rig('b')).length > 1);
  assert.equal(entriesOf(cluster.rig('e')), entriesOf(cluster.rig('b')));
});

for (const count of [3, 4, 5, 6, 7]) {
  test(`a majority of ${count} voters is enough, even if those that chose the last batch are removed`, () => {
    const all = [...'abcdefg'].slice(0, count);
    const majority = Math.floor(count / 2) + 1;
    const [removed, left] = [all.slice(0, count - majority), all.slice(count - majority)];
    const cluster = new Cluster(all, { policy: { log: LOG } });
    cluster.run(6);
    const client = new Client(cluster.rig('a'));
    client.register();
    cluster.split(all.slice(0, majority), all.slice(majority));
    client.certificate(['a.example.com']);
    cluster.run(6);
    const witness = cluster.rig(left[0]!);
    const chosen = entriesOf(witness);
    assert.ok(chosen.length > entriesOf(cluster.rig(all.at(-1)!)).length);
    for (const node of removed) {
      cluster.stop(node);
      witness.administer({ kind: 'remove', node });
    }
    cluster.heal();
    cluster.run(200);
    assert.ok(
      entriesOf(witness).length > chosen.length,
      'the next batch names the voters that are left',
    );
    for (const node of left) assert.equal(entriesOf(cluster.rig(node)), entriesOf(witness), node);
  });
}

test('voters that have accepted another batch learn the chosen one from its last witness', () => {
  const cluster = new Cluster([...'abcde'], { policy: { log: LOG } });
  cluster.run(6);
  cluster.drops = (_, to, message) => {
    const isAccept = message.kind === 'call' && JSON.stringify(message).includes('"entries"');
    if (isAccept && to === 'b') cluster.split([...'ab'], [...'cde']);
    return false;
  };
  issue(cluster.rig('a'), 'a.example.com');
  cluster.run(3);
  cluster.drops = () => false;
  issue(cluster.rig('c'), 'c.example.com');
  cluster.run(200);
  assert.ok(entriesOf(cluster.rig('c')).length > entriesOf(cluster.rig('a')).length);
  for (const node of 'de') {
    cluster.stop(node);
    cluster.rig('c').administer({ kind: 'remove', node });
  }
  cluster.heal();
  cluster.run(60);
  for (const node of 'ab') assert.equal(entriesOf(cluster.rig(node)), entriesOf(cluster.rig('c')));
});

test.run();
