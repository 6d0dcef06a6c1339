// Has an HTTP server speak TLS on the same port: the first byte of a connection says which it is.
// So other nodes go on calling the admin listener in clear, with messages that are sealed themselves,
// and operators call https:// at the same address.
// Invariant: a connection belongs to the HTTP server either way, with its limits and its closing; one
// that says nothing is not kept.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Server as TlsServer } from 'node:tls';
import { HTTP_LIMITS } from './http.ts';

/** The type of a TLS record that begins a handshake (RFC 8446 §5.1); no method of HTTP begins so. */
const HANDSHAKE = 0x16;

/** `secure`: made when it is first needed; undefined while there is no certificate. */
export function speakTlsToo(server: Server, secure: () => TlsServer | undefined): void {
  const serve = server.listeners('connection')[0] as (socket: Socket) => void;
  const known = new WeakSet<TlsServer>();
  /** Connections that have said nothing, and those within which there is another one. */
  const [silent, outer] = [new Set<Socket>(), new Set<Socket>()];
  const greet = (socket: Socket): void => {
    const tls = secure();
    if (tls === undefined) {
      socket.destroy();
      return;
    }
    if (!known.has(tls)) tls.on('secureConnection', (inner) => serve.call(server, inner));
    known.add(tls);
    outer.add(socket);
    socket.once('close', () => outer.delete(socket));
    tls.emit('connection', socket);
  };
  server.removeListener('connection', serve);
  server.on('connection', (socket: Socket) => {
    const drop = (): void => void socket.destroy();
    silent.add(socket);
    socket.setTimeout(HTTP_LIMITS.silenceMs, drop);
    socket.once('close', () => silent.delete(socket)).once('error', drop);
    socket.once('readable', () => {
      silent.delete(socket);
      socket.setTimeout(0).off('timeout', drop).off('error', drop);
      const start = socket.read() as Buffer | null;
      if (start !== null) socket.unshift(start);
      if (start?.[0] === HANDSHAKE) greet(socket);
      else serve.call(server, socket);
    });
  });
  closeToo(server, 'closeIdleConnections', silent);
  closeToo(server, 'closeAllConnections', outer);
}

/** The HTTP server knows only the connections that were handed to it. */
function closeToo(
  server: Server,
  method: 'closeIdleConnections' | 'closeAllConnections',
  sockets: ReadonlySet<Socket>,
): void {
  const close = server[method].bind(server);
  server[method] = () => {
    for (const socket of sockets) socket.destroy();
    close();
  };
}
