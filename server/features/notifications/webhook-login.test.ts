// The credentials that the configured webhook sends.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../../core/testing/combinations.ts';
import { configWith } from '../../config/testing/settings.ts';
import { createChannels } from './channels.ts';
import { testMessage } from './message.ts';

test('webhook_token overrides a password in webhook_url', async () => {
  let received: string | undefined;
  const server = createServer((request, response) => {
    received = request.headers.authorization;
    response.writeHead(200, { Connection: 'close' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const [bearer, basic] = ['Bearer a-token', `Basic ${btoa('user:password')}`];
  try {
    for (const sources of subsets([bearer, basic])) {
      const { notices } = configWith({
        'notices.webhook_url': `http://${sources.includes(basic) ? 'user:password@' : ''}127.0.0.1:${port}/`,
        'notices.webhook_token': sources.includes(bearer) ? 'a-token' : undefined,
      });
      const [webhook] = createChannels(notices, () => () => ({}));
      await webhook!.send(testMessage('https://ca.test', 'admin', 0));
      assert.is(received, sources[0]);
    }
  } finally {
    server.close();
  }
});

test.run();
