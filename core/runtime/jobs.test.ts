import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { claim } from '../crdt/lattice.ts';
import { leaseOf, OWNERSHIP_TTL_MS } from '../lease/leases.ts';
import { Client, path } from '../testing/client.ts';
import { Cluster } from '../testing/cluster.ts';
import { encodeCsr, Rig } from '../testing/rig.ts';

test('work that began before there were leases belongs to the node that wrote it', () => {
  const single = new Rig({ node: 'a', issuer: () => undefined });
  const client = Client.registered(single);
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
  client.begin(path(order['finalize']), { csr });
  assert.is(leaseOf(single.select({ kind: 'order', limit: 1 })[0]!), undefined);

  const cluster = new Cluster(['a', 'b'], { issuer: () => undefined });
  const resumed = ['a', 'b'].map((node) => {
    cluster.restart(node, { database: new Map(single.database) });
    const rig = cluster.rig(node);
    return {
      issues: rig.effects.filter(({ kind }) => kind === 'issue').length,
      holder: leaseOf(rig.select({ kind: 'order', limit: 1 })[0]!)?.node,
      watched: rig.node.gauges.leases,
    };
  });
  assert.equal(resumed, [
    { issues: 1, holder: 'a', watched: 1 },
    { issues: 0, holder: undefined, watched: 1 },
  ]);
});

test('a lease that no module knows is watched only until it expires', () => {
  const cluster = new Cluster(['a']);
  const { leases, now } = cluster.rig('a').node.context;
  const fields = { claim: claim(undefined, '000000000001-0000-b', 'b') };
  const record = { kind: 'lease', id: 'of-a-later-release', fields };
  leases!.step(now.monoMs, { kind: 'stored', record, isActive: true });
  cluster.rig('a').advance(OWNERSHIP_TTL_MS);
  assert.is(leases!.size, 1);
  cluster.rig('a').advance(OWNERSHIP_TTL_MS);
  assert.is(leases!.size, 0);
});

test.run();
