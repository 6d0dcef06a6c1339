// The cluster connection of a running node, as the peer endpoints see it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { PeerSide } from './endpoints.ts';
import { FileNode } from './testing/file-node.ts';

test.after(FileNode.stopAll);

test('the keys for join requests are derived on demand, from the current secret', async () => {
  allowWarnings('a node that was stolen before', 'cluster secret rotated');
  const node = await (await FileNode.create()).start();
  const { engine } = node.server;
  const earlier = engine.gossip() as PeerSide;
  const { code, err } = await node.run('cluster', 'rekey', '--yes');
  assert.is(code, 0, err);

  const secret = engine.secret.current;
  const keys = secret.keys.bind(secret);
  let derivations = 0;
  secret.keys = (purpose) => {
    derivations += 1;
    return keys(purpose);
  };
  assert.type(engine.gossip(), 'object');
  assert.is(derivations, 0, 'an ordinary peer request must not derive keys');
  assert.equal(earlier.clusterSecrets(), keys('membership'));
});

test.run();
