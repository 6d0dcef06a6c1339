// Sends fast-channel calls over one multiplexed connection per peer, which costs less CPU than
// an HTTP request for each. The first call is a plain POST, and the upgrade starts beside it.
// Invariant: a call waits for an upgrade only briefly. Without a usable connection it is a plain
// POST, so proxies that refuse the upgrade keep working.

import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import {
  KEEP_MS,
  NoAnswer,
  type PeerClient,
  type PeerRequest,
  type PeerResponse,
  timedOut,
} from './https-client.ts';
import { CLOSING, encodeFrame, FrameReader, MUX_PATH, MUX_PROTOCOL } from './mux-frames.ts';

/** After a refused upgrade, or a connection that never worked, the next attempt waits this long. */
const RETRY_MS = 60_000;
/**
 * For this long, further calls wait for an upgrade. Otherwise a burst opens hundreds of connections,
 * and syncs queue behind them: a busy peer accepts only one in each turn of its event loop.
 */
const UPGRADE_WAIT_MS = 750;

export class MuxClient {
  readonly #plain: PeerClient;
  /** By base URL. Undefined while an upgrade is in progress or backing off. */
  readonly #connections = new Map<string, Connection | undefined>();
  /** By base URL, the upgrades that calls still wait for. */
  readonly #upgrades = new Map<string, Promise<void>>();
  #isClosed = false;

  constructor(plain: PeerClient) {
    this.#plain = plain;
  }

  /** Like `PeerClient.post`. The headers must be the same in all calls to one URL. */
  async post(request: PeerRequest): Promise<PeerResponse> {
    const { url } = request;
    if (!this.#connections.has(url)) {
      const first = this.#plain.post(request);
      this.#upgrade(request, first);
      return await first;
    }
    const endMs = performance.now() + request.timeoutMs;
    const rest = () => ({ ...request, timeoutMs: Math.max(1, endMs - performance.now()) });
    const upgrade = this.#upgrades.get(url);
    const call = upgrade === undefined ? request : await upgrade.then(rest);
    const connection = this.#connections.get(url);
    if (!connection?.isUsable(call.maxBytes)) return await this.#plain.post(call);
    const response = await connection.call(call);
    if (response !== undefined && response.status !== CLOSING) return response;
    // The peer or a proxy may close a connection just as we use it, so retry once.
    return await this.#plain.post(rest(), response === undefined);
  }

  /** Closes all connections. Calls in flight fail. */
  close(): void {
    this.#isClosed = true;
    this.#plain.close();
    for (const connection of this.#connections.values()) connection?.close();
  }

  #upgrade(request: PeerRequest, first: Promise<PeerResponse>): void {
    const { url } = request;
    const ended = (mayRetry: boolean): void => {
      this.#connections.set(url, undefined);
      if (mayRetry) this.#connections.delete(url);
      else setTimeout(() => this.#connections.delete(url), RETRY_MS).unref();
    };
    this.#connections.set(url, undefined);
    const upgrade = this.#plain.upgrade({ ...request, path: MUX_PATH }, MUX_PROTOCOL).then(
      ({ socket, headers }) => {
        const connection = new Connection(socket, headers, ended);
        this.#connections.set(url, connection);
        if (this.#isClosed) connection.close();
      },
      // A peer that fails the plain call too has not refused the upgrade: it is down or starting.
      () => {
        first.then(
          ({ status }) => ended(status !== 200),
          () => ended(true),
        );
      },
    );
    const wait = Promise.race([upgrade, delay(UPGRADE_WAIT_MS, undefined, { ref: false })]);
    this.#upgrades.set(url, wait);
    void wait.then(() => this.#upgrades.delete(url));
  }
}

class Connection {
  readonly #socket: Socket;
  /** The headers of the upgrade response. They name the peer's process, so they hold for all calls. */
  readonly #headers: IncomingHttpHeaders;
  readonly #reader = new FrameReader();
  readonly #calls = new Map<number, (response: PeerResponse | undefined) => void>();
  #lastId = 0;
  #responses = 0;
  #isClosing = false;

  constructor(socket: Socket, headers: IncomingHttpHeaders, ended: (hasWorked: boolean) => void) {
    this.#socket = socket;
    this.#headers = headers;
    socket.setTimeout(KEEP_MS, () => this.close());
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', () => {});
    socket.once('close', () => {
      ended(this.#responses > 0 || this.#lastId === 0);
      for (const settle of this.#calls.values()) settle(undefined);
    });
  }

  /** False if it is closing, or more than `maxBytes` are waiting to be sent. */
  isUsable(maxBytes: number): boolean {
    return !this.#isClosing && this.#socket.writable && this.#socket.writableLength <= maxBytes;
  }

  /** Resolves to undefined if the connection closes first. Rejects with NoAnswer on timeout. */
  call({ body, timeoutMs }: PeerRequest): Promise<PeerResponse | undefined> {
    const id = (this.#lastId = (this.#lastId + 1) >>> 0);
    const responses = this.#responses;
    return new Promise((resolve, reject) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#calls.delete(id);
        if (this.#isClosing && this.#calls.size === 0) this.close();
      };
      const timer = setTimeout(() => {
        // TCP would take minutes to notice that the peer, or a firewall's state, is gone. The peer
        // may just be slow, so the other calls keep their time.
        this.#isClosing ||= this.#responses === responses;
        end();
        reject(new NoAnswer(timedOut(timeoutMs), true));
      }, timeoutMs);
      this.#calls.set(id, (response) => {
        end();
        resolve(response);
      });
      this.#socket.write(encodeFrame(id, 0, body));
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    const frames = this.#reader.read(chunk);
    if (frames === undefined) this.close();
    for (const { id, status, body } of frames ?? []) {
      this.#responses++;
      this.#isClosing ||= status === CLOSING;
      // As on the plain endpoint, a 503 is always transient.
      const headers = status === 503 ? { ...this.#headers, 'retry-after': '1' } : this.#headers;
      this.#calls.get(id)?.({ status, headers, body, isRepeated: false });
    }
  }
}
