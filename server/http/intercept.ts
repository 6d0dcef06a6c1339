// Reads the first bytes of a connection before its HTTP or TLS server does.
// Invariant: a connection that is held here has a deadline, and the server closes it like an idle one.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { HTTP_LIMITS } from './server.ts';

export interface Intercepted {
  readonly socket: Socket;
  /** Hands a connection to the server. */
  readonly serve: (socket: Socket) => void;
  /** Calls `then` with the bytes received so far, once `isEnough` accepts them. They stay unread. */
  readonly peek: (isEnough: (start: Buffer) => boolean, then: (start: Buffer) => void) => void;
}

/** Passes each new connection to `handle` instead of the server. */
export function intercept(server: Server, handle: (connection: Intercepted) => void): void {
  const listener = server.listeners('connection')[0] as (socket: Socket) => void;
  const serve = (socket: Socket): void => listener.call(server, socket);
  const held = new Set<Socket>();
  server.removeListener('connection', listener);
  server.on('connection', (socket: Socket) => {
    const peek: Intercepted['peek'] = (isEnough, then) => {
      let start = Buffer.alloc(0);
      const drop = (): void => void socket.destroy();
      const timer = setTimeout(drop, HTTP_LIMITS.silenceMs).unref();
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
      held.add(socket);
      socket.on('readable', read).on('close', release).on('end', drop).on('error', drop);
    };
    handle({ socket, serve, peek });
  });
  closeToo(server, 'closeIdleConnections', held);
}

/** The HTTP server knows only the connections that were handed to it. */
export function closeToo(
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
