import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { leaseOf } from '../lease/leases.ts';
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

test.run();
