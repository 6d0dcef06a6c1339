// A database loses the row of a deletable record. The loss must not spread as a deletion, and real
// deletions must still reach every node and stay in force.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../modules.ts';
import { runs } from '../testing/property-runs.ts';
import { encodeRequest } from './delta.ts';
import { first } from './lattice.ts';
import { replicaFrom } from './metadata.ts';
import { syncRequest } from './receive.ts';
import { keyText } from './record.ts';
import { deletion, pullEverything } from './replica.ts';
import { Cluster, countAt, heal, type Node, purgeAt, TTL_MS } from './testing/cluster.ts';

const AT = '000000000001-0000-a';

/** A cluster whose first `joined` nodes hold operators with these ids. */
function withOperators(size: number, ids: Iterable<string>, joined = size): Cluster {
  const cluster = new Cluster(size);
  for (const id of ids) cluster.put(cluster.nodes[0]!, 'operator', id, { made: first(AT, id) });
  for (let at = 1; at < joined; at++) sync(cluster, at, 0);
  return cluster;
}

function fetchPage(cluster: Cluster, node: number, peer: number): void {
  cluster.requestSync(node, peer);
  cluster.deliver(cluster.wire.pop()!);
  cluster.deliver(cluster.wire.pop()!);
}

/** Fetches enough pages for a session and for the full reconciliation that it may trigger. */
function sync(cluster: Cluster, node: number, peer: number): void {
  for (let pages = 0; pages < 12; pages++) fetchPage(cluster, node, peer);
}

/** Fetches one operator by its key, as a repair does. */
function fetchKey(cluster: Cluster, node: number, peer: number, id: string): void {
  const repair = { kind: 'fetch', keys: [{ kind: 'operator', id }] } as const;
  const ask = encodeRequest({ ...syncRequest(cluster.nodes[node]!.state), repair });
  cluster.deliver({ from: node, to: peer, ask });
  cluster.deliver(cluster.wire.pop()!);
}

function restart(cluster: Cluster, node: Node): void {
  cluster.restart(node, false);
  for (let pages = 0; pages < 50; pages++) countAt(cluster, node);
}

function deleteAndPurge(cluster: Cluster, node: Node, id: string): void {
  cluster.put(node, 'operator', id, deletion(AT));
  purgeAt(cluster, node);
}

function liveAt({ records }: Node): string[] {
  return [...records.values()].flatMap((row) => (SCHEMA.isTombstone(row) ? [] : [row.id])).sort();
}

function assertConverges(cluster: Cluster, ids: Iterable<string>): void {
  assert.ok(heal(cluster, 200) <= 200, 'the nodes converge');
  for (const node of cluster.nodes) assert.equal(liveAt(node), [...ids].sort(), node.name);
}

for (const hasPurged of [false, true]) {
  const history = hasPurged ? 'after earlier purges' : 'in a cluster that never purged';

  test(`a lost row comes back across two restarts, ${history}`, () => {
    const cluster = withOperators(2, 'ab');
    const damaged = cluster.nodes[1]!;
    cluster.put(damaged, 'operator', 'b', deletion(AT));
    sync(cluster, 0, 1);
    if (hasPurged) for (const node of cluster.nodes) purgeAt(cluster, node);
    cluster.lose(damaged, 'operator/a');
    restart(cluster, damaged);
    restart(cluster, damaged);
    assertConverges(cluster, 'a');
  });

  test(`a node that joined through a damaged one deletes nothing and is repaired, ${history}`, () => {
    const cluster = withOperators(3, 'ab', 2);
    const [healthy, damaged, joiner] = cluster.nodes as [Node, Node, Node];
    cluster.put(damaged, 'operator', 'b', deletion(AT));
    sync(cluster, 0, 1);
    if (hasPurged) for (const node of cluster.nodes) purgeAt(cluster, node);
    cluster.lose(damaged, 'operator/a');
    restart(cluster, damaged);
    sync(cluster, 2, 1);
    assert.equal(liveAt(joiner), []);
    sync(cluster, 0, 2);
    assert.equal(liveAt(healthy), ['a']);
    sync(cluster, 2, 0);
    assert.equal(liveAt(joiner), ['a']);
    assertConverges(cluster, 'a');
  });
}

test('a node behind the floor drops what a running peer deleted and keeps what it lost', () => {
  const ids = ['a', 'a!', 'a!!', 'a"', 'b', `a${'~'.repeat(199)}`];
  for (const lost of ids) {
    for (const deleted of ids.filter((id) => id !== lost)) {
      const cluster = withOperators(2, ids);
      const [away, damaged] = cluster.nodes as [Node, Node];
      deleteAndPurge(cluster, damaged, deleted);
      cluster.lose(damaged, `operator/${lost}`);
      sync(cluster, 0, 1);
      assert.equal(liveAt(away), ids.filter((id) => id !== deleted).sort());
    }
  }
});

test('a lost tombstone still deletes the record on a peer, and keeps it out here', () => {
  const cluster = withOperators(2, 'ab');
  const [stale, damaged] = cluster.nodes as [Node, Node];
  cluster.put(damaged, 'operator', 'a', deletion(AT));
  cluster.lose(damaged, 'operator/a');
  restart(cluster, damaged);
  cluster.keep(damaged, pullEverything(damaged.state, 'n0'));
  sync(cluster, 1, 0);
  assert.equal(liveAt(damaged), ['b']);
  sync(cluster, 0, 1);
  assert.equal(liveAt(stale), ['b']);
  assertConverges(cluster, 'b');
});

test('a record that was lost here and deleted elsewhere does not come back from a stale peer', () => {
  const cluster = withOperators(3, 'ab');
  const [deleter, damaged] = cluster.nodes as [Node, Node];
  cluster.lose(damaged, 'operator/a');
  restart(cluster, damaged);
  deleteAndPurge(cluster, deleter, 'a');
  sync(cluster, 1, 0);
  cluster.keep(damaged, pullEverything(damaged.state, 'n2'));
  sync(cluster, 1, 2);
  assert.equal(liveAt(damaged), ['b']);
  assertConverges(cluster, 'b');
});

test('a fetch by key brings a record that the node never had, but not one that it purged', () => {
  const cluster = withOperators(3, 'ab', 2);
  const joiner = cluster.nodes[2]!;
  cluster.lose(cluster.nodes[1]!, 'operator/a');
  restart(cluster, cluster.nodes[1]!);
  sync(cluster, 2, 1);
  assert.equal(liveAt(joiner), ['b']);
  fetchKey(cluster, 2, 0, 'a');
  deleteAndPurge(cluster, joiner, 'b');
  fetchKey(cluster, 2, 0, 'b');
  assert.equal(liveAt(joiner), ['a']);
});

test('a node that never received a record passes its tombstone on', () => {
  const cluster = withOperators(4, 'a', 3);
  cluster.lose(cluster.nodes[1]!, 'operator/a');
  sync(cluster, 3, 1);
  cluster.put(cluster.nodes[0]!, 'operator', 'a', deletion(AT));
  fetchPage(cluster, 3, 0);
  fetchPage(cluster, 2, 3);
  assert.equal(liveAt(cluster.nodes[2]!), []);
});

test('the first count builds the manifest of a database from an older version', () => {
  const cluster = withOperators(1, 'ab');
  const node = cluster.nodes[0]!;
  cluster.put(node, 'operator', 'b', deletion(AT));
  const metadata = [...node.metadata].filter(([name]) => name.startsWith('manifest/'));
  assert.is(metadata.length, 2);
  for (const [name] of metadata) node.metadata.delete(name);
  restart(cluster, node);
  for (const [name, text] of metadata) assert.is(node.metadata.get(name), text);
});

test('a malformed manifest entry is reported by name', () => {
  const { metadata } = withOperators(1, 'a').nodes[0]!;
  const name = 'manifest/operator/a';
  for (const text of ['', '7', '["n0.i0:1"]', '["x",{}]', '["n0.i0:1",{"deleted":1}]']) {
    assert.equal(replicaFrom(SCHEMA, new Map(metadata).set(name, text), 'boot'), { broken: name });
  }
});

test('whatever rows are lost, exactly the deleted records are gone in the end', async () => {
  const ops = ['delete', 'edit', 'lose', 'purge', 'restart', 'page', 'page', 'page', 'all'];
  const step = fc.tuple(fc.constantFrom(...ops), fc.nat(2), fc.nat(9));
  const history = fc.array(step, { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(history, (steps) => {
      const cluster = withOperators(3, 'abcde');
      const live = new Set('abcde');
      for (const [op, at, pick] of steps) {
        const node = cluster.nodes[at]!;
        const peer = (at + 1 + (pick % 2)) % 3;
        const row = node.records.get(`operator/${'abcde'[pick % 5]}`);
        if (op === 'page') fetchPage(cluster, at, peer);
        if (op === 'all') cluster.keep(node, pullEverything(node.state, `n${peer}`));
        if (op === 'restart') cluster.restart(node, false);
        if (op === 'purge') purgeAt(cluster, node);
        if (row === undefined) continue;
        // Each record has one node that never loses it.
        if (op === 'lose' && at !== (pick % 5) % 3) cluster.lose(node, keyText(row));
        if (SCHEMA.isTombstone(row)) continue;
        if (op === 'edit') cluster.put(node, 'operator', row.id, { ended: cluster.unique() });
        if (op !== 'delete') continue;
        cluster.put(node, 'operator', row.id, deletion(cluster.stamp(node, 0)));
        cluster.nowMs += TTL_MS;
        live.delete(row.id);
      }
      for (const node of cluster.nodes) restart(cluster, node);
      assertConverges(cluster, live);
    }),
    runs(80),
  );
});

test.run();
