// At startup a node learns which keys its database holds. It then looks up existing records, but
// not new ones.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from './crdt/record.ts';
import { LIMITS } from './lib/limits.ts';
import { Client } from './testing/client.ts';
import { Cluster } from './testing/cluster.ts';
import { Rig } from './testing/rig.ts';

function loadsOf(rig: Rig, act: () => void): number {
  const before = rig.effects.length;
  act();
  return rig.effects.slice(before).filter(({ kind }) => kind === 'load').length;
}

/** Two nodes that know each other, after a restart of `b`. */
function restarted(
  change: (database: Map<string, StoredRecord>, metadata: Map<string, string>) => void = () => {},
): Cluster {
  const cluster = new Cluster(['a', 'b'], { limits: { cacheRecords: 64 } });
  Client.registered(cluster.rig('a')).certificate(['one.example.com']);
  cluster.run(3);
  const { database } = cluster.rig('b');
  const metadata = new Map(cluster.rig('b').metadata);
  change(database, metadata);
  cluster.restart('b', { database, metadata });
  cluster.run(3);
  return cluster;
}

test('a restarted node does not look up new keys in its database', () => {
  const cluster = restarted();
  const b = cluster.rig('b');
  // The head of a's audit log is rewritten, not new: have it loaded first.
  Client.registered(cluster.rig('a'));
  cluster.run(3);
  const loads = loadsOf(b, () => {
    Client.registered(cluster.rig('a')).certificate(['two.example.com']);
    cluster.run(3);
  });
  assert.is(loads, 0);
  const names = [...b.database.values()].filter(({ kind }) => kind === 'certificate');
  assert.is(names.length, 2);
});

test('a restarted single node does not look up new keys either', () => {
  const first = new Rig();
  Client.registered(first);
  const rig = new Rig({ database: first.database, metadata: first.metadata });
  rig.advance(3000);
  Client.registered(rig);
  assert.is(
    loadsOf(rig, () => Client.registered(rig)),
    0,
  );
});

test('existing records of one kind are found across several pages', () => {
  const count = 2 * LIMITS.selectionPage + 1;
  const ids = Array.from({ length: count }, (_, i) => `filler-${String(i).padStart(15, '0')}`);
  // Most do not fit in the cache, and are found because the filter does not rule them out.
  const cluster = restarted((database, metadata) => {
    const some = [...database.values()].find(({ kind }) => kind === 'order')!;
    for (const [i, id] of ids.entries()) {
      const dot = { origin: 'gone.1', seq: i + 1 };
      database.set(`${some.kind}/${id}`, { ...some, id, dot });
    }
    metadata.set('replica/seen/gone.1', String(count));
  });
  const client = Client.registered(cluster.rig('b'));
  const statusOf = (id: string): number => client.post(`/acme/order/${id}`, undefined).status;
  for (const id of [ids[0]!, ids[LIMITS.selectionPage]!, ids.at(-1)!]) {
    assert.is(statusOf(id), 403, `${id} is of another account`);
  }
  assert.is(statusOf('filler-of-nobody-here-'), 404);
});

test.run();
