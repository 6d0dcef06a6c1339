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
  EADDRNOTAVAIL: {
    problem: 'this address is not assigned to this host',
    fix: `use one that is. In a cluster, see "Change a node's address" in docs/topics/nodes.md`,
  },
};

/** How often a server that is draining looks for connections without a request. */
const IDLE_CHECK_MS = 50;

/** Emitted by `closeIdle`, so that the owners of non-HTTP connections close their idle ones. */
export const CLOSE_IDLE = 'closeIdle';

interface Connection {
  readonly socket: Socket;
  /** More than one if the client pipelines its requests. */
  readonly replies: ServerResponse[];
  /** How much the client had sent when its latest response closed. */
  answeredBytes: number;
}

const connections = new WeakMap<Server, InFlight<Connection>>();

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
  if (!connections.has(server)) follow(server);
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

/**
 * Closes the connections that have sent nothing since their last response. `closeIdleConnections`
 * also drops a response that is still being flushed and a client that has just connected.
 */
export function closeIdle(server: Server): void {
  server.emit(CLOSE_IDLE);
  for (const { socket, replies, answeredBytes } of connectionsOf(server))
    if (replies.length === 0 && socket.bytesRead === answeredBytes) socket.destroy();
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
      const extraMs = openReplies(server).length > 0 ? responseMs : 0;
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
  for (const reply of openReplies(server)) reply.shouldKeepAlive = false;
  server.prependListener('request', closeAfter);
}

function closeAfter(_: unknown, reply: ServerResponse): void {
  reply.shouldKeepAlive = false;
}

function connectionsOf(server: Server): readonly Connection[] {
  return connections.get(server)?.members() ?? [];
}

function openReplies(server: Server): readonly ServerResponse[] {
  return connectionsOf(server).flatMap(({ replies }) => replies);
}

/** Tracks each connection from its first request on. */
function follow(server: Server): void {
  const open = new InFlight<Connection>();
  const bySocket = new WeakMap<Socket, Connection>();
  connections.set(server, open);
  const add = (socket: Socket): Connection => {
    const connection: Connection = { socket, replies: [], answeredBytes: 0 };
    bySocket.set(socket, connection);
    const ticket = open.add(connection);
    socket.once('close', () => open.take(ticket));
    return connection;
  };
  server.prependListener('request', ({ socket }, reply: ServerResponse) => {
    const connection = bySocket.get(socket) ?? add(socket);
    connection.replies.push(reply);
    reply.once('close', () => {
      connection.replies.splice(connection.replies.indexOf(reply), 1);
      connection.answeredBytes = socket.bytesRead;
    });
  });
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
