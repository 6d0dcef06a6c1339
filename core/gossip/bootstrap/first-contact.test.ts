// When a new node becomes ready, which is when it logs "first-contact merge complete".

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster, urlOf } from '../../testing/cluster.ts';
import type { Rig } from '../../testing/rig.ts';

function hasLogged({ logs }: Rig): boolean {
  return logs.some(({ message }) => message === 'first-contact merge complete');
}

/** Milliseconds until node `a` logs the line. It must be ready exactly from then on. */
function msUntilLogged(cluster: Cluster): number {
  const rig = cluster.rig('a');
  for (let ms = 0; ms < 5000; ms += 10) {
    assert.is(rig.node.ready, hasLogged(rig), `after ${ms} ms`);
    if (hasLogged(rig)) return ms;
    cluster.pass(10);
  }
  return Number.POSITIVE_INFINITY;
}

test('a new cluster whose nodes are all up is ready after its first round', () => {
  assert.ok(msUntilLogged(Cluster.unacquainted(['a', 'b', 'c'])) < 1000);
});

test('the log line waits for a peer that starts late', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('c');
  cluster.pass(1500);
  assert.not(cluster.rig('a').node.ready);
  cluster.restart('c', {});
  assert.ok(msUntilLogged(cluster) < 500);
});

/** Nodes `a` and `b` are new, and `old` has served but is down. */
function withoutOld(peers: { readonly [name: string]: readonly string[] }) {
  const cluster = Cluster.unacquainted(['old']);
  cluster.run(1);
  const { database, metadata } = cluster.rig('old');
  cluster.stop('old');
  for (const [name, listed] of Object.entries(peers)) {
    cluster.peers.set(name, listed.map(urlOf));
    cluster.add(name, urlOf(name));
  }
  cluster.run(20);
  return { cluster, startOld: () => cluster.restart('old', { database, metadata }) };
}

function readiness(cluster: Cluster): readonly boolean[] {
  return ['a', 'b'].map((name) => cluster.rig(name).node.ready);
}

for (const [how, peers] of Object.entries({
  'both list': { a: ['b', 'old'], b: ['a', 'old'] },
  'both list along with themselves': { a: ['a', 'b', 'old'], b: ['a', 'b', 'old'] },
  'only one lists': { a: ['b', 'old'], b: ['a'] },
})) {
  test(`new nodes wait for a peer that ${how}, and name it once`, () => {
    const { cluster, startOld } = withoutOld(peers);
    assert.equal(readiness(cluster), [false, false]);
    for (const name of 'ab') {
      const warnings = cluster.rig(name).logs.filter(({ message }) => /is new/.test(message));
      assert.equal(
        warnings.map(({ fields }) => fields['peers']),
        [[urlOf('old')]],
      );
      assert.match(JSON.stringify(warnings), 'akamu node stop-waiting');
    }
    startOld();
    cluster.run(25);
    assert.equal(readiness(cluster), [true, true]);
    assert.ok(hasLogged(cluster.rig('a')));
  });
}

test('new nodes all serve once an operator tells one to stop waiting', () => {
  const { cluster } = withoutOld({ a: ['b', 'old'], b: ['a', 'old'] });
  assert.is(cluster.rig('a').administer({ kind: 'stop-waiting' })?.status, 200);
  cluster.run(2);
  assert.equal(readiness(cluster), [true, true]);
});

test('new nodes serve once none of them lists the missing peer', () => {
  const { cluster } = withoutOld({ a: ['b', 'old'], b: ['a', 'old'] });
  for (const [name, other] of ['ab', 'ba']) {
    assert.equal(readiness(cluster), [false, false]);
    const rig = cluster.rig(name!);
    rig.submit({ kind: 'configure', policy: rig.policy, peers: [urlOf(other!)] });
    cluster.run(2);
  }
  assert.equal(readiness(cluster), [true, true]);
});

test('a new node needs only one peer that has the data', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.stop('b');
  cluster.peers.set('late', [urlOf('a')]);
  cluster.add('late', urlOf('late'));
  cluster.run(1);
  assert.ok(hasLogged(cluster.rig('late')));
});

test('neither an invited node nor a new one that meets it founds a cluster', () => {
  const cluster = Cluster.unacquainted(['old']);
  cluster.stop('old');
  cluster.invited.add('a');
  cluster.peers.set('a', ['old', 'b'].map(urlOf));
  cluster.peers.set('b', [urlOf('a')]);
  for (const name of 'ab') cluster.add(name, urlOf(name));
  cluster.run(10);
  for (const name of 'ab')
    assert.is(cluster.rig(name).node.unready, "waiting for a peer with the cluster's data");
  cluster.restart('old', {});
  cluster.run(25);
  assert.equal(readiness(cluster), [true, true]);
});

test('a new node is not ready while all its peers are down', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('b');
  cluster.stop('c');
  assert.is(msUntilLogged(cluster), Number.POSITIVE_INFINITY);
});

test.run();
