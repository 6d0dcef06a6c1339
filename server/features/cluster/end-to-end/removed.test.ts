// What happens when a node that was removed while down is restarted.

import { test } from 'uvu';
import { allowWarnings, NODE_REMOVED } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { withMembers } from '../../../testing/members.ts';
import { INTERVAL_SECS, remove, served } from '../../../testing/removal.ts';

test('a removed passive node is notified by the member that finds it', async () => {
  allowWarnings(NODE_REMOVED);
  await withMembers(async (start) => {
    const gossip = { intervalSecs: INTERVAL_SECS };
    const a = await start('a', { gossip });
    const b = await start('b', { gossip: { ...gossip, peers: [a.url] } });
    await served(b);
    const { node, port } = a;
    await a.close();
    await remove(b, node);
    const back = await start('a', { port, gossip, waitUntilReady: false });
    // It cannot be notified until a peer finds it.
    await until(
      () => /this node was removed from its cluster/.test(back.engine.unreadyReason ?? ''),
      () => `${back.engine.unreadyReason}\n${back.lines.join('\n')}`,
    );
  });
});

test.run();
