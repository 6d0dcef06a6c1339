import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../core/lib/errors.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { hostTls } from '../pki/client-tls.ts';
import { sendRequest } from './outgoing.ts';

const UPGRADE = 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n';

test('an invalid header or a response that switches protocols fails, and closes the socket', async () => {
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.write(UPGRADE));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  const send = (token: string) => {
    const signal = AbortSignal.timeout(60_000);
    const rest = { method: 'GET', body: undefined, tls: hostTls, proxy: undefined };
    return sendRequest({ url, headers: { token }, signal, ...rest }).catch(errorMessage);
  };
  assert.match(String(await send('a\u007fb')), 'Invalid character');
  assert.match(String(await send('valid')), /without a response|hang up/);
  // This waits until no connection is open.
  await once(server.close(), 'close');
});

test('the signal also ends the wait for the TLS options', async () => {
  const controller = new AbortController();
  const response = sendRequest({
    url: new URL(`https://127.0.0.1:${await freeStablePort()}`),
    method: 'GET',
    headers: {},
    body: undefined,
    tls: () => new Promise(() => {}),
    proxy: undefined,
    signal: controller.signal,
  });
  controller.abort(new Error('too late'));
  assert.is(await response.catch(errorMessage), 'too late');
});

test.run();
