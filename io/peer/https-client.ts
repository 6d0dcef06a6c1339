// The HTTP client for peer calls: one POST and one response, over keep-alive connections. Every
// call ends within its timeout, with either a size-limited response or an Error that gives the
// reason. Redirects are not followed.

import { setMaxListeners } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Agent, Dispatcher } from 'undici';
import { connectionError } from '../connection-error.ts';
import { requirePackage } from '../packages.ts';
import { type ClientTls, hostTls } from '../pki/client-tls.ts';

export interface PeerRequest {
  /** Base URL, `http:` or `https:`, without a trailing slash. */
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** Covers the whole call, up to the last byte of the response. */
  readonly timeoutMs: number;
  /** Maximum size of the response body. */
  readonly maxBytes: number;
}

export interface PeerResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** The request was retried after a broken connection, so the peer may have received it twice. */
  readonly isRepeated: boolean;
}

/** The IP addresses at the two ends of a connection. */
export interface Addresses {
  readonly own?: string | undefined;
  readonly peer?: string | undefined;
}

/** Connections per peer. Further calls queue, and the wait counts toward their timeout. */
const CONNECTIONS = 32;
/** Connect timeout, so that a stuck attempt does not hold a pool slot for long. */
const CONNECT_MS = 5_000;
/** Shorter than the server's idle timeout (server/features/acme/http/edge.ts), so that we close first. */
export const KEEP_MS = 20_000;

const BROKEN: readonly string[] = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'];

export class PeerClient {
  readonly #agent: Agent;
  readonly #closing = new AbortController();
  #addresses: Addresses = {};

  constructor(tls: ClientTls = hostTls, connections: number = CONNECTIONS) {
    // undici is slow to load, and a single node does not need it.
    const { Agent, buildConnector }: typeof import('undici') = requirePackage('undici');
    // Each connection adds a listener.
    setMaxListeners(0, this.#closing.signal);
    const limits = { timeout: CONNECT_MS, signal: this.#closing.signal };
    this.#agent = new Agent({
      connections,
      // A proxy may offer HTTP/2, whose connections cannot be upgraded.
      allowH2: false,
      keepAliveTimeout: KEEP_MS,
      keepAliveMaxTimeout: KEEP_MS,
      // Each call has its own timer.
      headersTimeout: 0,
      bodyTimeout: 0,
      connect: async (options, done) => {
        try {
          const secure = options.protocol === 'https:' && (await tls());
          limits.signal.throwIfAborted();
          // Our own connector does not inherit the agent's options.
          buildConnector({ ...limits, ...secure, allowH2: false })(options, (...outcome) => {
            const [, socket] = outcome;
            if (socket) this.#addresses = { own: socket.localAddress, peer: socket.remoteAddress };
            done(...outcome);
          });
        } catch (error) {
          done(error as Error, null);
        }
      },
    });
  }

  /** The addresses of the most recent connection. */
  get addresses(): Addresses {
    return this.#addresses;
  }

  /** Rejects with NoAnswer. `isRepeat`: the peer may have received this request before. */
  post(request: PeerRequest, isRepeat: boolean = false): Promise<PeerResponse> {
    return new Promise((resolve, reject) => {
      new Post(this.#agent, request, isRepeat, resolve, reject).start();
    });
  }

  /** Switches a connection to `protocol`, and hands it to the caller. Rejects if that is refused. */
  async upgrade(
    request: Omit<PeerRequest, 'body' | 'maxBytes'>,
    protocol: string,
  ): Promise<{ readonly socket: Socket; readonly headers: IncomingHttpHeaders }> {
    const signal = AbortSignal.timeout(request.timeoutMs);
    const options = { ...targetOf(request), headers: request.headers, protocol, signal };
    const { socket, headers } = await this.#agent.upgrade(options);
    return { socket: socket as Socket, headers };
  }

  /** Closes all connections. Calls in flight fail. */
  close(): void {
    void this.#agent.destroy();
    this.#closing.abort();
  }
}

/** A call got no response. The message gives the reason, and `cause` is the connection's error, if any. */
export class NoAnswer extends Error {
  /** Whether the peer may have received the request. */
  readonly isSent: boolean;

  constructor(message: string, isSent: boolean, cause?: Error) {
    super(message, cause && { cause });
    this.isSent = isSent;
  }
}

export function timedOut(timeoutMs: number): string {
  return `timed out after ${Math.ceil(timeoutMs / 1000)} s`;
}

/** The base URL may include a path, which lets a proxy route to several nodes. */
function targetOf({ url, path }: Pick<PeerRequest, 'url' | 'path'>) {
  const { origin, pathname } = new URL(url + path);
  return { origin, path: pathname };
}

/** The undici handler for one call. */
class Post implements Dispatcher.DispatchHandler {
  readonly #agent: Agent;
  readonly #request: PeerRequest;
  readonly #resolve: (response: PeerResponse) => void;
  readonly #reject: (error: NoAnswer) => void;
  readonly #timer: NodeJS.Timeout;
  #isOver = false;
  #isSecond: boolean;
  /** Whether the first attempt got as far as a connection. */
  #isRepeated: boolean;
  /** Set once the current attempt has a connection. */
  #controller: Dispatcher.DispatchController | undefined;
  #status = 0;
  #headers: IncomingHttpHeaders = {};
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(
    agent: Agent,
    request: PeerRequest,
    isRepeat: boolean,
    resolve: (response: PeerResponse) => void,
    reject: (error: NoAnswer) => void,
  ) {
    this.#agent = agent;
    this.#request = request;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#isSecond = this.#isRepeated = isRepeat;
    const { timeoutMs } = request;
    this.#timer = setTimeout(() => this.#giveUp(timedOut(timeoutMs)), timeoutMs);
  }

  start(): void {
    const { headers, body } = this.#request;
    this.#agent.dispatch({ ...targetOf(this.#request), method: 'POST', headers, body }, this);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    // The call timed out while queued for a connection. Throwing here prevents sending it.
    if (this.#isOver) throw new Error('the request was canceled');
    this.#controller = controller;
  }

  onResponseStart(_: unknown, status: number, headers: IncomingHttpHeaders): void {
    this.#status = status;
    this.#headers = headers;
  }

  onResponseData(_: unknown, chunk: Buffer): void {
    const { maxBytes } = this.#request;
    this.#bytes += chunk.length;
    if (this.#bytes <= maxBytes) this.#chunks.push(chunk);
    else this.#giveUp(`the response is larger than ${maxBytes} bytes`);
  }

  onResponseEnd(): void {
    if (!this.#end()) return;
    const status = this.#status;
    const headers = this.#headers;
    const isRepeated = this.#isRepeated;
    const body = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    this.#resolve({ status, headers, body, isRepeated });
  }

  onResponseError(_: unknown, error: NodeJS.ErrnoException): void {
    if (this.#isOver) return;
    // The peer may close an idle connection just as we reuse it, so retry once.
    if (!this.#isSecond && this.#status === 0 && BROKEN.includes(error.code ?? '')) {
      this.#isSecond = true;
      this.#isRepeated = this.#isSent;
      this.#controller = undefined;
      queueMicrotask(() => this.start());
      return;
    }
    this.#fail(connectionError(error), error);
  }

  get #isSent(): boolean {
    return this.#isRepeated || this.#controller !== undefined;
  }

  #giveUp(message: string): void {
    this.#fail(message);
    this.#controller?.abort(new Error(message));
  }

  #fail(message: string, cause?: Error): void {
    if (this.#end()) this.#reject(new NoAnswer(message, this.#isSent, cause));
  }

  /** Returns false if the call has already ended. */
  #end(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    clearTimeout(this.#timer);
    return true;
  }
}
