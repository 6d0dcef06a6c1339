// The command that the finding about a failed delivery prints ends that finding.

import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { createServer } from 'node:http';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { fixSuite, followFix, singleNode } from '../../testing/fixes.ts';
import { notificationJobs } from './job.ts';

const test = fixSuite();

test('a webhook that was down', async () => {
  allowWarnings('cannot send notification', 'secret-readable');
  const port = await freeStablePort();
  const node = await singleNode(`[notices]\nwebhook_url = "http://127.0.0.1:${port}"`);
  const { live, reader, tlsFor, slots, health, log, engine } = (await node.start()).server;
  // Any warning will do.
  chmodSync('data/ca/key.pem', 0o644);
  await health.refresh();
  const context = { config: () => live.current, reader, tlsFor, slots, health, log };
  for (const job of notificationJobs(context)) await job.run(engine.operator() as OperatorSide);
  const receiver = createServer((_, response) => response.end()).unref();
  const first = () => once(receiver.listen(port, '127.0.0.1'), 'listening');
  await followFix(node, 'notification-undelivered', 'akamu notify test', { first });
  receiver.close();
});

test.run();
