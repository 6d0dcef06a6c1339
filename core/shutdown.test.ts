// What happens to a node's last records, and to the log, when it stops.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { batchesFrom, entriesOfTile } from './features/issuance-log/rows.ts';
import { LOG } from './features/issuance-log/testing/logged.ts';
import { issue } from './testing/client.ts';
import { Cluster } from './testing/cluster.ts';
import type { Rig } from './testing/rig.ts';

const policy = { log: LOG };

function loggedOn(rig: Rig): readonly string[] {
  const entries = entriesOfTile(LOG.id, 0, rig.select(batchesFrom(LOG.id, 0, 256)));
  return entries.map(({ serial }) => serial).filter((serial) => serial !== '');
}

/** All nodes are voters of the log. */
function clusterOf(names: readonly string[]): Cluster {
  const cluster = new Cluster(names, { policy });
  cluster.run(6);
  return cluster;
}

function certificatesOn({ rigs }: Cluster): number[] {
  return [...rigs.values()].map((rig) => rig.select({ kind: 'certificate', limit: 9 }).length);
}

function leave(rig: Rig): unknown {
  return JSON.parse(String(rig.administer({ kind: 'leave' })?.body));
}

test('a node with no work to hand off still pushes its last records', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  issue(cluster.rig('a'), 'last.test');
  assert.equal(certificatesOn(cluster), [1, 0, 0]);
  assert.equal(leave(cluster.rig('a')), { left: 0 });
  assert.equal(certificatesOn(cluster), [1, 1, 1]);
});

test('unresponsive members are tried once more, and logged if that fails', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  issue(cluster.rig('a'), 'last.test');
  cluster.split(['a'], ['b'], ['c']);
  cluster.run(30);
  cluster.split(['a', 'b'], ['c']);
  assert.equal(leave(cluster.rig('a')), { left: 0, lacking: ['http://c'] });
  assert.equal(certificatesOn(cluster), [1, 1, 0]);
});

test('shutdown waits for a member whose retry was already in flight', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  issue(a, 'last.test');
  cluster.split(['a'], ['b']);
  cluster.run(30);
  for (let i = 0; i < 300 && !a.outbox.some(({ kind }) => kind === 'send-sync'); i++)
    a.advance(100);
  cluster.heal();
  assert.equal(leave(a), { left: 0 });
  assert.equal(certificatesOn(cluster), [1, 1]);
});

test('the member that a client is sent to does not wait for an unresponsive one', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const a = cluster.rig('a');
  issue(a, 'last.test');
  cluster.drops = (from, to) => from === 'c' || to === 'c';
  const before = a.now.monoMs;
  assert.is(a.administer({ kind: 'leave', to: 'b' })?.status, 200);
  assert.equal(certificatesOn(cluster), [1, 1, 0]);
  assert.ok(a.now.monoMs - before <= 500, `${a.now.monoMs - before} ms`);
});

test('writes from before a crash are handed over after the next start and stop', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  issue(cluster.rig('a'), 'last.test');
  const { database, metadata } = cluster.rig('a');
  cluster.restart('a', { database, metadata });
  cluster.drops = (_, to) => to === 'a';
  assert.equal(leave(cluster.rig('a')), { left: 0 });
  assert.equal(certificatesOn(cluster), [1, 1, 1]);
});

test('when the log writer shuts down gracefully, another node takes over within seconds', () => {
  for (const isRequested of [true, false]) {
    const cluster = clusterOf(['a', 'b', 'c']);
    issue(cluster.rig('a'), 'a.test');
    cluster.run(4);
    if (isRequested) assert.is(cluster.rig('a').administer({ kind: 'leave' })?.status, 200);
    cluster.stop('a');
    issue(cluster.rig('b'), 'b.test');
    issue(cluster.rig('c'), 'c.test');
    cluster.run(6);
    for (const name of ['b', 'c'])
      assert.is(loggedOn(cluster.rig(name)).length, isRequested ? 3 : 1);
    cluster.run(170);
    assert.equal(
      [...cluster.rigs.values()].map((rig) => loggedOn(rig).length),
      [3, 3],
    );
  }
});

test('a node that has released the slot does not write while stopping, but does after a restart', () => {
  const cluster = clusterOf(['a', 'b']);
  issue(cluster.rig('a'), 'a.test');
  cluster.run(4);
  const { rigs } = cluster;
  const [a, b] = [rigs.get('a')!, rigs.get('b')!];
  cluster.split(['a'], ['b']);
  assert.is(a.administer({ kind: 'leave' })?.status, 200);
  cluster.heal();
  issue(a, 'late.test');
  cluster.drops = (from, _, message) => {
    assert.not.ok(from === 'a' && JSON.stringify(message).includes('"promise"'));
    return message.kind === 'call';
  };
  cluster.run(1);
  assert.is(loggedOn(a).length, 1);
  cluster.drops = () => false;
  for (const [name, { database, metadata }] of [
    ['a', a],
    ['b', b],
  ] as const) {
    cluster.restart(name, { database, metadata });
  }
  cluster.run(10);
  for (const rig of rigs.values()) assert.is(loggedOn(rig).length, 2);
});

test.run();
