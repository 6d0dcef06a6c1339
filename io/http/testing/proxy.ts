// An HTTP proxy that sends every tunnel to one local HTTPS server, whose certificate is for localhost.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createSecureContext } from 'node:tls';
import { makeTlsIdentity } from '../../../tools/rig/tls-identity.ts';
import type { ClientTls } from '../../pki/client-tls.ts';
import { tempDir } from '../../testing/temp-dir.ts';

interface TestProxy {
  /** The proxy accepts only the password "right". */
  readonly urlWith: (password: string) => string;
  /** Trusts the server behind the proxy. */
  readonly tls: ClientTls;
  /** The requests that the proxy and the server have accepted. */
  readonly seen: readonly string[];
}

export async function withProxy(run: (proxy: TestProxy) => Promise<void>): Promise<void> {
  const directory = tempDir();
  const { certificateFile, keyFile } = makeTlsIdentity(directory, Date.now());
  const [cert, key] = [readFileSync(certificateFile), readFileSync(keyFile)];
  const seen: string[] = [];
  const receiver = createTlsServer({ cert, key }, ({ method, headers, url }, reply) => {
    seen.push(`${method} ${headers.host}${url}`);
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
  const { port } = server.address() as AddressInfo;
  try {
    await run({
      urlWith: (password) => `http://me:${password}@127.0.0.1:${port}`,
      tls: () => ({ secureContext: createSecureContext({ ca: cert }) }),
      seen,
    });
  } finally {
    server.close();
  }
}
