// Fetching a session key, with a channel that seals nothing. The slow tests use real peers.

import { test } from 'uvu';
import { ChannelRefusal } from '../../core/channel/refusal.ts';
import type { Call } from '../../core/runtime/peer-call.ts';
import { createMetrics } from '../metrics.ts';
import { assertRunsAgain } from '../testing/budget.ts';
import { SILENT_LOG } from '../testing/logs.ts';
import { Calls } from './calls.ts';
import type { Channel } from './channel/channel.ts';
import { PeerLog } from './peer-log.ts';

test('after any failures, a missing session key is fetched again, and callers share the sync', () =>
  assertRunsAgain((hold) => {
    const channel = {
      sealFast: () => Promise.reject(new ChannelRefusal('no-fast-key')),
      sealSync: () => hold().then(() => Promise.reject(new ChannelRefusal('busy'))),
    } as unknown as Channel;
    const calls = new Calls(channel, new PeerLog(SILENT_LOG), createMetrics());
    const call = { method: 'poll', peer: 'b', url: 'http://127.0.0.1:1', body: { ask: {} } };
    return () => calls.call(call as unknown as Call);
  }));

test.run();
