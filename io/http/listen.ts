// Opens and closes TCP and Unix listening sockets, with errors that an operator can act on.
// Invariant: a Unix socket is private to its owner and group, and is replaced only if it refuses
// connections. Files of any other type are never touched.

import { once } from 'node:events';
import { chmodSync, lstatSync, unlinkSync } from 'node:fs';
import type { Server, ServerResponse } from 'node:http';
import { type AddressInfo, connect, Server as NetServer, type Socket } from 'node:net';
import {
  type Explained,
  ExplainedError,
  explainError,
  withContext,
} from '../../core/lib/explanation.ts';
import { InFlight } from '../../core/lib/in-flight.ts';
import { ownValue } from '../../core/lib/json.ts';
import { parseListenAddress } from '../address.ts';
import { directoryError } from '../files/unwritable-directory.ts';
import { OperatorError } from '../operator-error.ts';

const LISTEN_ERRORS: { readonly [code: string]: Explained } = {
  EADDRINUSE: {
    problem: 'another process is using this address',
    fix: 'stop it or choose a different address',
  },
  EACCES: {
    problem: 'ports below 1024 need CAP_NET_BIND_SERVICE',
    fix: 'choose another port or grant it',
  },
  EADDRNOTAVAIL: 'this address is not assigned to this host',
};

/** How often a server that is draining looks for connections without a request. */
const IDLE_CHECK_MS = 50;

/** The in-flight responses of each server. */
const inFlight = new WeakMap<Server, InFlight<ServerResponse>>();
/** The responses that wait behind another on each connection. */
const pipelined = new WeakMap<Socket, Set<ServerResponse>>();

/**
 * Starts listening and returns the address in use, as text. With `everywhere`, only the port counts,
 * and the server listens on all of the host's IPv4 and IPv6 addresses.
 */
export async function listen(
  server: Server,
  text: string,
  key: string,
  everywhere: boolean = false,
): Promise<string> {
  const address = parseListenAddress(text);
  if (address === undefined)
    throw new OperatorError(`${key}: "${text}" is not a valid listen address`);
  if (!inFlight.has(server)) follow(server);
  try {
    if (address.kind === 'unix') await removeStaleSocket(address.path);
    server.listen(everywhere && address.kind === 'tcp' ? { port: address.port } : address);
    await once(server, 'listening');
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const denial = address.kind === 'unix' ? directoryError(address.path, error) : undefined;
    const reason = denial ?? ownValue(LISTEN_ERRORS, code) ?? explainError(error);
    throw new OperatorError(withContext(`${key} = "${text}"`, reason));
  }
  server.off('request', closeAfter);
  if (address.kind === 'unix') {
    chmodSync(address.path, 0o660);
    return text;
  }
  const { address: host, port } = server.address() as AddressInfo;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Refuses new connections until `listen` is called again. Each open one may finish a request. */
export function stopListening(server: Server): void {
  endKeepAlive(server);
  // An HTTP server's own `close` drops idle connections, on which a request may be on its way.
  NetServer.prototype.close.call(server);
}

/** Spares a response that is still being flushed, which Node.js counts as idle if it is `finished`. */
export function closeIdle(server: Server): void {
  const flushing = (inFlight.get(server)?.members() ?? []).filter((reply) => reply.writableEnded);
  for (const reply of flushing) reply.finished = false;
  server.closeIdleConnections();
  for (const reply of flushing) reply.finished = true;
}

/**
 * Stops accepting connections, lets in-flight requests finish, and closes the rest after `graceMs`.
 * While a request is open, it waits up to `responseMs` longer. Keep-alive connections are
 * closed after their next response.
 */
export function drain(server: Server, graceMs: number, responseMs = 0): Promise<void> {
  return new Promise((resolve) => {
    const endMs = performance.now() + graceMs;
    const sweeper = setInterval(() => {
      const extraMs = inFlight.get(server)?.size ? responseMs : 0;
      if (performance.now() >= endMs + extraMs) server.closeAllConnections();
      else closeIdle(server);
    }, IDLE_CHECK_MS);
    server.once('close', () => {
      clearInterval(sweeper);
      resolve();
    });
    stopListening(server);
    closeIdle(server);
  });
}

/** From now on, every response closes its connection, so the client's next request is rebalanced. */
export function endKeepAlive(server: Server): void {
  if (server.listeners('request').includes(closeAfter)) return;
  for (const reply of inFlight.get(server)?.members() ?? []) reply.shouldKeepAlive = false;
  server.prependListener('request', closeAfter);
}

function closeAfter(_: unknown, reply: ServerResponse): void {
  reply.shouldKeepAlive = false;
}

/** Tracks in-flight responses for `endKeepAlive`. */
function follow(server: Server): void {
  const replies = new InFlight<ServerResponse>();
  inFlight.set(server, replies);
  server.prependListener('request', ({ socket }, reply: ServerResponse) => {
    const ticket = replies.add(reply);
    reply.once('close', () => replies.take(ticket));
    if (reply.socket === null) closeWithConnection(socket, reply);
  });
}

/** Node.js 20 never closes a pipelined response whose connection ends before its turn. */
function closeWithConnection(socket: Socket, reply: ServerResponse): void {
  const queue = pipelined.get(socket) ?? new Set();
  if (!pipelined.has(socket)) {
    pipelined.set(socket, queue);
    socket.once('close', () => {
      for (const each of queue) if (!each.destroyed) each.destroy().emit('close');
    });
  }
  queue.add(reply);
  reply.once('socket', () => queue.delete(reply));
}

/**
 * Removes a socket file left by a crash, but not one that is in use. Linux also returns
 * ECONNREFUSED for files that are not sockets, so the file type is checked first.
 */
async function removeStaleSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isSocket())
    throw new ExplainedError({
      problem: 'the path exists and is not a socket',
      fix: 'choose another path',
    });
  const isStale = await new Promise<boolean>((resolve) => {
    const probe = connect(path);
    probe.once('connect', () => {
      probe.destroy();
      resolve(false);
    });
    probe.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  });
  if (isStale) unlinkSync(path);
}
