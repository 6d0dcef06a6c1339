// A write that lands between the load and the commit of the cluster module's job.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { shareId } from '../../channel/secrets.ts';
import { Cluster } from '../../testing/cluster.ts';
import { interleave, onRejoin } from '../../testing/interleave.ts';

test('a share that a peer confirms while the shares are being loaded is no longer pending', () => {
  const cluster = new Cluster(['a', 'b']);
  const fingerprint = 'next';
  const shares = { a: 'for a', b: 'for b' };
  cluster.rig('a').administer({ kind: 'rekey', fingerprint, generation: 1, shares });
  cluster.run(1);
  const { effects } = interleave('load-shares', {
    start: onRejoin(cluster, 'a'),
    write: () => {
      cluster.rig('b').administer({ kind: 'confirm-secret', fingerprint });
      cluster.run(2);
    },
  });
  const { pendingShares } = effects.findLast((effect) => effect.kind === 'members')!;
  assert.equal(pendingShares, [shareId('a', fingerprint)], 'a confirmed share must not be pending');
});

test.run();
