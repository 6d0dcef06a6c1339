// Webhooks through an HTTP proxy. The proxy sends every tunnel to one local receiver.

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { makeTlsIdentity } from '../../../tools/rig/tls-identity.ts';
import { postWebhook } from './webhook.ts';

test('a proxy gets the login and the name, and TLS is verified end to end', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'akamu-webhook-'));
  const { certificateFile, keyFile } = makeTlsIdentity(directory, Date.now());
  const [cert, key] = [readFileSync(certificateFile), readFileSync(keyFile)];
  rmSync(directory, { recursive: true });
  const seen: string[] = [];
  const receiver = createTlsServer({ cert, key }, ({ headers, url }, reply) => {
    seen.push(`POST ${headers.host}${url}`);
    reply.end();
  });
  const server = createServer().on('connect', ({ headers, url }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:right')}`) {
      socket.end('HTTP/1.1 407 Log in\r\n\r\n');
      return;
    }
    seen.push(`CONNECT ${url}`);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    receiver.emit('connection', socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const post = (url: string, password: string) => {
    const proxy = `http://me:${password}@127.0.0.1:${(server.address() as AddressInfo).port}`;
    const tls = () => ({ secureContext: createSecureContext({ ca: cert }) });
    return postWebhook({ url: new URL(url), token: undefined, proxy, tls }, '{}', 60_000).then(
      String,
      errorMessage,
    );
  };
  try {
    assert.is(await post('https://localhost/hook', 'right'), '200');
    assert.match(await post('https://chat.test/hook', 'right'), 'does not match');
    assert.is(
      await post('https://localhost/hook', 'wrong'),
      'the proxy rejected the login (HTTP 407); check webhook_proxy',
    );
    assert.equal(seen, ['CONNECT localhost:443', 'POST localhost/hook', 'CONNECT chat.test:443']);
  } finally {
    server.close();
  }
});

test.run();
