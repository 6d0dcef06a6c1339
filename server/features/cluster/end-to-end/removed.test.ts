// What becomes of a node that was not there when it was removed, and is started again.

import { test } from 'uvu';
import { until } from '../../../../tools/rig/until.ts';
import { withMembers } from '../../../testing/members.ts';
import { INTERVAL_SECS, remove, served } from '../../../testing/removal.ts';

test('a removed node that calls nobody is told by the one that finds it', async () => {
  await withMembers(async (start) => {
    const gossip = { intervalSecs: INTERVAL_SECS };
    const a = await start('a', { gossip });
    const b = await start('b', { gossip: { ...gossip, peers: [a.url] } });
    await served(b);
    await a.ready();
    const { node, port } = a;
    await a.close();
    await remove(b, node);
    const back = await start('a', { port, gossip });
    // Until it is found nobody can tell it.
    await until(
      () => /this node was removed from its cluster/.test(back.engine.fault ?? ''),
      () => `${back.engine.fault}\n${back.lines.join('\n')}`,
    );
  });
});

test.run();
