// Sends requests to a node's listeners over loopback, which the node sees as coming from any address.

import { once } from 'node:events';
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type ConnectionOptions, connect as connectTls, createSecureContext } from 'node:tls';
import type { Transport } from '../../../tools/rig/session.ts';
import type { Listeners } from '../../http/listeners.ts';
import type { Visit } from '../../http/testing/client-addresses.ts';

export type Listener = keyof Listeners;
export type Source = Pick<Visit, 'peer' | 'proxyHeader' | 'forwarded'>;

interface Request {
  readonly headers?: OutgoingHttpHeaders;
  /** Makes it a POST. */
  readonly body?: string;
  /** Default: whether the listener has TLS. */
  readonly isTls?: boolean;
  readonly identity?: Pick<ConnectionOptions, 'cert' | 'key'>;
}

type Handle = Record<'getpeername' | 'getsockname', (found: object) => void>;

const WITH_TLS: readonly Listener[] = ['acme', 'admin', 'est'];
const secureContext = createSecureContext();

export class Visitor {
  readonly #listeners: Listeners;
  readonly #agents = new Map<string, Agent>();
  /** The port that each connection goes to, and the address that it pretends to have. */
  readonly #peers = new Map<Socket, { port: number; address: string | undefined }>();
  #source: Source = { peer: '127.0.0.1' };

  constructor(listeners: Listeners) {
    this.#listeners = listeners;
    for (const server of Object.values(listeners)) {
      server.prependListener('connection', (socket: Socket) => this.#disguise(socket));
    }
  }

  /** A proxy keeps its connections open for its next client. */
  comeFrom(source: Source): void {
    const { peer, proxyHeader } = this.#source;
    if (source.peer !== peer || source.proxyHeader !== proxyHeader) this.close();
    this.#source = source;
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
    this.#agents.clear();
    this.#peers.clear();
  }

  /** The status is 0 if the node closes the connection. */
  async send(listener: Listener, path: string, options: Request = {}) {
    const { body, isTls = WITH_TLS.includes(listener), identity } = options;
    const { forwarded = [] } = this.#source;
    const headers = {
      'X-Forwarded-For': [...forwarded],
      'X-Real-IP': '203.0.113.1',
      Forwarded: 'for=203.0.113.2',
      ...options.headers,
    };
    const key = `${listener} ${isTls} ${identity?.cert}`;
    const createConnection = () => this.#connect(listener, isTls, identity);
    if (!this.#agents.has(key))
      this.#agents.set(key, Object.assign(new Agent({ keepAlive: true }), { createConnection }));
    const method = body === undefined ? 'GET' : 'POST';
    const sent = request({ agent: this.#agents.get(key), path, method, headers }).end(body);
    const upgraded = new Promise<[IncomingMessage]>((resolve) => {
      sent.once('upgrade', (response, socket) => socket.destroy() && resolve([response]));
    });
    const responded = once(sent, 'response') as Promise<[IncomingMessage]>;
    const [response] = await Promise.race([upgraded, responded]).catch(() => []);
    const status = response?.statusCode ?? 0;
    return {
      status,
      headers: response?.headers ?? {},
      body: status < 200 ? '' : await text(response!),
    };
  }

  /** For an ACME client. */
  get transport(): Transport {
    const send = async (path: string, options?: Request) => {
      const { headers, ...rest } = await this.send('acme', path, options);
      const replayNonce = headers['replay-nonce'] as string | undefined;
      return { ...rest, location: headers.location, replayNonce, isLast: false };
    };
    const headers = { 'Content-Type': 'application/jose+json' };
    return {
      get: (path) => send(path),
      post: (path, body) => send(path, { headers, body }),
      close: () => {},
    };
  }

  #connect(listener: Listener, isTls: boolean, identity: Request['identity']): Socket {
    const { port } = this.#listeners[listener].address() as AddressInfo;
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#peers.set(socket, { port, address: this.#source.peer });
    if (this.#source.proxyHeader) socket.write(this.#source.proxyHeader);
    if (!isTls) return socket;
    return connectTls({ socket, rejectUnauthorized: false, ...(identity ?? { secureContext }) });
  }

  /** A TLS socket reads its addresses from the handle under it. That of a Unix socket has none. */
  #disguise(accepted: Socket): void {
    const { _handle: handle } = accepted as unknown as { _handle: Handle };
    const [from, to]: [{ port?: number }, { port?: number }] = [{}, {}];
    handle.getpeername(from);
    handle.getsockname(to);
    // Another connection can have the port of one that has closed, or that goes to another listener.
    const own = [...this.#peers].findLast(([socket, { port }]) => {
      return !socket.destroyed && socket.localPort === from.port && port === to.port;
    });
    if (own === undefined) return;
    const [, { address }] = own;
    handle.getpeername = (found) => void Object.assign(found, address && { address });
    if (address === undefined) handle.getsockname = () => {};
  }
}
