// Reads the first bytes of a connection before its HTTP or TLS server does.
// Invariant: a connection that is held here has a deadline, and the server closes it like an idle one.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { CLOSE_IDLE } from '../../io/http/listen.ts';
import type { Log } from '../../io/log.ts';
import { PeerLog } from '../../io/peer/peer-log.ts';
import { HTTP_LIMITS } from './server.ts';

/** Until then, a new connection is not idle: its first bytes are probably on their way. */
const FIRST_BYTES_MS = 1_000;

export interface Intercepted {
  readonly socket: Socket;
  readonly serve: (socket: Socket) => void;
  /** Calls `then` with the bytes received so far, once `isEnough` accepts them. They stay unread. */
  readonly peek: (isEnough: (start: Buffer) => boolean, then: (start: Buffer) => void) => void;
}

/** Passes each new connection to `handle` instead of the server. */
export function intercept(server: Server, handle: (connection: Intercepted) => void): void {
  const listener = server.listeners('connection')[0] as (socket: Socket) => void;
  const serve = (socket: Socket): void => listener.call(server, socket);
  /** When each held connection arrived. */
  const held = new Map<Socket, number>();
  const timeoutMs = server instanceof TlsServer ? HTTP_LIMITS.handshakeMs : HTTP_LIMITS.silenceMs;
  server.removeListener('connection', listener);
  server.on('connection', (socket: Socket) => {
    const peek: Intercepted['peek'] = (isEnough, then) => {
      let start = Buffer.alloc(0);
      const drop = (): void => void socket.destroy();
      const timer = setTimeout(drop, timeoutMs).unref();
      const release = (): void => {
        clearTimeout(timer);
        held.delete(socket);
        socket.off('readable', read).off('close', release).off('end', drop).off('error', drop);
      };
      const read = (): void => {
        const chunk = socket.read() as Buffer | null;
        if (chunk === null) return;
        start = Buffer.concat([start, chunk]);
        if (!isEnough(start)) return;
        release();
        socket.unshift(start);
        then(start);
      };
      held.set(socket, performance.now());
      socket.on('readable', read).on('close', release).on('end', drop).on('error', drop);
    };
    handle({ socket, serve, peek });
  });
  server.on(CLOSE_IDLE, () => {
    for (const [socket, atMs] of held)
      if (performance.now() - atMs >= FIRST_BYTES_MS) socket.destroy();
  });
  closeToo(server, () => held.keys());
}

/** Returns a function that closes a connection and logs why. All senders share one rate limit. */
export function rejectWithWarning(
  log: Log,
): (socket: Socket, message: string, fix: string) => void {
  const warnings = new PeerLog(log, undefined, 'node');
  return (socket, message, fix) => {
    warnings.log('warn', message, undefined, { from: socket.remoteAddress, fix });
    socket.destroy();
  };
}

/** The HTTP server knows only the connections that were handed to it. */
export function closeToo(server: Server, sockets: () => Iterable<{ destroy(): void }>): void {
  const close = server.closeAllConnections.bind(server);
  server.closeAllConnections = () => {
    for (const socket of sockets()) socket.destroy();
    close();
  };
}
