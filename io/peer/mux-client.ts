// Sends fast-channel calls over one multiplexed connection per peer, which costs less CPU than
// an HTTP request for each. The upgrade is tried in the background after a plain call has succeeded.
// Invariant: a call never waits for an upgrade. Without a usable connection it is a plain POST, so
// older nodes and proxies that refuse the upgrade keep working.

import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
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

export class MuxClient {
  readonly #plain: PeerClient;
  /** By base URL. Undefined while an upgrade is in progress or backing off. */
  readonly #connections = new Map<string, Connection | undefined>();
  #isClosed = false;

  constructor(plain: PeerClient) {
    this.#plain = plain;
  }

  /** Like `PeerClient.post`. The headers must be the same in all calls to one URL. */
  async post(request: PeerRequest): Promise<PeerResponse> {
    const connection = this.#connections.get(request.url);
    if (connection === undefined || !connection.isUsable(request.maxBytes)) {
      const response = await this.#plain.post(request);
      if (response.status === 200 && !this.#connections.has(request.url)) this.#upgrade(request);
      return response;
    }
    const endMs = performance.now() + request.timeoutMs;
    const response = await connection.call(request);
    if (response !== undefined && response.status !== CLOSING) return response;
    // The peer or a proxy may close a connection just as we use it, so retry once.
    const timeoutMs = Math.max(1, endMs - performance.now());
    return await this.#plain.post({ ...request, timeoutMs }, response === undefined);
  }

  /** Closes all connections. Calls in flight fail. */
  close(): void {
    this.#isClosed = true;
    this.#plain.close();
    for (const connection of this.#connections.values()) connection?.close();
  }

  #upgrade(request: PeerRequest): void {
    const { url } = request;
    const ended = (hasWorked: boolean): void => {
      this.#connections.set(url, undefined);
      if (hasWorked) this.#connections.delete(url);
      else setTimeout(() => this.#connections.delete(url), RETRY_MS).unref();
    };
    this.#connections.set(url, undefined);
    this.#plain.upgrade({ ...request, path: MUX_PATH }, MUX_PROTOCOL).then(
      ({ socket, headers }) => {
        const connection = new Connection(socket, headers, ended);
        this.#connections.set(url, connection);
        if (this.#isClosed) connection.close();
      },
      () => ended(false),
    );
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
