// HTTP to peers: one POST, one answer, over connections that are kept. Invariant: every call ends
// within its time, with a bounded answer or an Error that says why not; nothing is followed anywhere
// else. Never here: what bodies mean, whom to trust.

import { setMaxListeners } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, buildConnector, type Dispatcher } from 'undici';
import { ownValue } from '../../core/lib/json.ts';

export interface PeerRequest {
  /** Base URL, `http:` or `https:`, without a trailing slash. */
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** From the call to the last byte of the answer. */
  readonly timeoutMs: number;
  /** Largest answer, bytes. */
  readonly maxBytes: number;
}

export interface PeerResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** The connection broke before, and the peer may have got the call then as well. */
  readonly isRepeated: boolean;
}

/** Of this machine and of a peer's. */
export interface Addresses {
  readonly own?: string | undefined;
  readonly peer?: string | undefined;
}

/** Connections to one peer at a time; further calls wait for one, within their time. */
const CONNECTIONS = 32;
/** Until a connection that does not come about is given up, so that it keeps no place for long. */
const CONNECT_MS = 5_000;
/** Less than the other side keeps a silent connection (server/http/http.ts), so it is ours to close. */
const KEEP_MS = 20_000;

const WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection closed',
  UND_ERR_SOCKET: 'connection reset',
  UND_ERR_CONNECT_TIMEOUT: 'connection timed out',
};
const BROKEN: readonly string[] = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'];

export class PeerClient {
  readonly #agent: Agent;
  readonly #closing = new AbortController();
  #addresses: Addresses = {};

  constructor(connections: number = CONNECTIONS) {
    // One for each connection.
    setMaxListeners(0, this.#closing.signal);
    const connect = buildConnector({ timeout: CONNECT_MS, signal: this.#closing.signal });
    this.#agent = new Agent({
      connections,
      keepAliveTimeout: KEEP_MS,
      keepAliveMaxTimeout: KEEP_MS,
      // Each call has a time of its own.
      headersTimeout: 0,
      bodyTimeout: 0,
      connect: (options, done) => {
        connect(options, (...outcome) => {
          const [, socket] = outcome;
          if (socket) this.#addresses = { own: socket.localAddress, peer: socket.remoteAddress };
          done(...outcome);
        });
      },
    });
  }

  /** As the latest connection has them. */
  get addresses(): Addresses {
    return this.#addresses;
  }

  /** Rejects with NoAnswer. */
  post(request: PeerRequest): Promise<PeerResponse> {
    return new Promise((resolve, reject) => {
      new Post(this.#agent, request, resolve, reject).start();
    });
  }

  /** Ends all connections; calls under way fail. */
  close(): void {
    void this.#agent.destroy();
    this.#closing.abort();
  }
}

/** Why a call has no answer, in words. */
export class NoAnswer extends Error {
  /** Whether the peer may have got the call. */
  readonly isSent: boolean;

  constructor(words: string, isSent: boolean) {
    super(words);
    this.isSent = isSent;
  }
}

/** One call, as undici tells of it. */
class Post implements Dispatcher.DispatchHandler {
  readonly #agent: Agent;
  readonly #request: PeerRequest;
  readonly #resolve: (response: PeerResponse) => void;
  readonly #reject: (error: NoAnswer) => void;
  readonly #timer: NodeJS.Timeout;
  #isOver = false;
  #isSecond = false;
  /** Whether the first attempt got as far as a connection. */
  #isRepeated = false;
  /** Of the attempt that has a connection. */
  #controller: Dispatcher.DispatchController | undefined;
  #status = 0;
  #headers: IncomingHttpHeaders = {};
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(
    agent: Agent,
    request: PeerRequest,
    resolve: (response: PeerResponse) => void,
    reject: (error: NoAnswer) => void,
  ) {
    this.#agent = agent;
    this.#request = request;
    this.#resolve = resolve;
    this.#reject = reject;
    const { timeoutMs } = request;
    const words = `timed out after ${Math.ceil(timeoutMs / 1000)} s`;
    this.#timer = setTimeout(() => this.#giveUp(words), timeoutMs);
  }

  /** A base URL may have a path of its own, before which a proxy tells nodes apart. */
  start(): void {
    const { url, path, headers, body } = this.#request;
    const { origin, pathname } = new URL(url + path);
    this.#agent.dispatch({ origin, path: pathname, method: 'POST', headers, body }, this);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    // It has waited for a connection until its time was over: thrown here, it is not sent.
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
    const [status, headers, isRepeated] = [this.#status, this.#headers, this.#isRepeated];
    const body = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    this.#resolve({ status, headers, body, isRepeated });
  }

  onResponseError(_: unknown, { code = '', message }: NodeJS.ErrnoException): void {
    if (this.#isOver) return;
    // The other side may close a kept connection just when it is used: that is no refusal.
    if (!this.#isSecond && this.#status === 0 && BROKEN.includes(code)) {
      this.#isSecond = true;
      this.#isRepeated = this.#isSent;
      this.#controller = undefined;
      queueMicrotask(() => this.start());
      return;
    }
    this.#fail(ownValue(WORDS, code) ?? message);
  }

  get #isSent(): boolean {
    return this.#isRepeated || this.#controller !== undefined;
  }

  #giveUp(words: string): void {
    this.#fail(words);
    this.#controller?.abort(new Error(words));
  }

  #fail(words: string): void {
    if (this.#end()) this.#reject(new NoAnswer(words, this.#isSent));
  }

  /** False when it has ended before. */
  #end(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    clearTimeout(this.#timer);
    return true;
  }
}
