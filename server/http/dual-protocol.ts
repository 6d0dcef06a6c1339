// Serves HTTP and HTTPS on one port, told apart by the first byte of each connection. Peers keep
// using plain HTTP on the admin listener, since their messages are already encrypted, while
// operators use https:// at the same address. Invariant: the HTTP server's limits and shutdown
// apply to both kinds of connection, and a connection that sends nothing times out.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Server as TlsServer } from 'node:tls';
import type { Log } from '../../io/log.ts';
import { closeToo, intercept, rejectWithWarning } from './intercept.ts';
import { parseProxyHeader } from './proxy-header.ts';

/** The TLS handshake record type (RFC 8446 §5.1). No HTTP method starts with this byte. */
export const TLS_HANDSHAKE = 0x16;

/** `secure` creates the TLS server on first use; undefined while there is no certificate. */
export function acceptTlsOnSamePort(
  server: Server,
  secure: () => TlsServer | undefined,
  log: Log,
): void {
  const reject = rejectWithWarning(log);
  const known = new WeakSet<TlsServer>();
  /** The raw sockets under TLS connections. */
  const outer = new Set<Socket>();
  intercept(server, ({ socket, serve, peek }) => {
    const dispatch = (start: Buffer): void => {
      if (typeof parseProxyHeader(start) === 'object') {
        const fix = 'stop the load balancer from sending the header to the admin port';
        return void reject(socket, 'unexpected PROXY protocol header', fix);
      }
      if (start[0] !== TLS_HANDSHAKE) return void serve(socket);
      const tls = secure();
      if (tls === undefined) return void socket.destroy();
      if (!known.has(tls)) tls.on('secureConnection', serve);
      known.add(tls);
      outer.add(socket);
      socket.once('close', () => outer.delete(socket));
      tls.emit('connection', socket);
    };
    peek(() => true, dispatch);
  });
  closeToo(server, () => outer);
}
