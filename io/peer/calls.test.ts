// Fetching a session key, with a channel that seals nothing. The slow tests use real peers.

import { test } from 'uvu';
import { ChannelRefusal } from '../../core/channel/refusal.ts';
import { createMetrics } from '../metrics.ts';
import { assertRunsAgain } from '../testing/budget.ts';
import { SILENT_LOG } from '../testing/logs.ts';
import { Calls } from './calls.ts';
import type { Channel } from './channel/channel.ts';
import { PeerLog } from './peer-log.ts';

test('after any failures, a missing session key is fetched again, and callers share the sync', () =>
  assertRunsAgain((hold) => {
    let syncs = 0;
    const channel = {
      sealFast: () => Promise.reject(new ChannelRefusal('no-fast-key')),
      sealSync: async () => {
        if (syncs++ > 0) await hold();
        throw new ChannelRefusal('busy');
      },
      sightings: { noteFailure: () => {} },
    } as unknown as Channel;
    const calls = new Calls(channel, new PeerLog(SILENT_LOG), createMetrics());
    const to = { peer: 'b', url: 'http://127.0.0.1:1' };
    // The fetch repeats the last sync request.
    calls.sync({ kind: 'send-sync', ...to, ask: {}, push: null, isBrief: false }).catch(() => {});
    return () => calls.call({ kind: 'call', method: 'poll', ...to, body: {} });
  }));

test.run();
