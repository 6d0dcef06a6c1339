// Serves fast-channel calls on upgraded connections (peer/mux-frames.ts). An upgrade gives access
// only to that endpoint, which the listener also offers to the same callers as a plain POST.
// Invariant: the size limit, intake limits and timeouts of plain requests apply to frames too, and a
// server that is closing waits only for the calls in flight.

import { IncomingMessage, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { CLOSE_IDLE } from '../../../io/http/listen.ts';
import {
  CLOSING,
  encodeFrame,
  type Frame,
  FrameReader,
  MUX_PATH,
  MUX_PROTOCOL,
} from '../../../io/peer/mux-frames.ts';
import { closeToo } from '../../http/intercept.ts';
import { HTTP_LIMITS } from '../../http/server.ts';
import type { Endpoints, MuxEndpoint } from './endpoints.ts';

/** A connection counts as busy for this long after a call. */
const BUSY_MS = 1_000;
const UNAVAILABLE =
  'HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n';

/**
 * The message class for a server that accepts the upgrade. Node.js hands every upgrade request to
 * the `upgrade` listener, such as the `h2c` that some HTTP clients offer by default. This hides all
 * but ours, so that they are served as ordinary requests.
 */
export class MuxMessage extends IncomingMessage {
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    if (!this.offersUpgrade || this.method === 'CONNECT') return this.offersUpgrade;
    return this.method === 'GET' && this.url === MUX_PATH && this.headers.upgrade === MUX_PROTOCOL;
  }

  set upgrade(isOffered: boolean) {
    this.offersUpgrade = isOffered;
  }
}

/** `server` must have been created with `MuxMessage`. */
export function acceptMux(server: Server, endpoints: Pick<Endpoints, 'openMux'>): Server {
  const sessions = new Set<Session>();
  server.on('upgrade', (message: IncomingMessage, socket: Socket, head: Buffer) => {
    socket.on('error', () => {});
    socket.setTimeout(HTTP_LIMITS.silenceMs, () => socket.destroy());
    const endpoint = server.listening && !socket.destroyed && endpoints.openMux(message);
    if (!endpoint) {
      socket.end(UNAVAILABLE, () => socket.destroy());
      return;
    }
    const headers = [['Connection', 'Upgrade'], ['Upgrade', MUX_PROTOCOL], ...endpoint.headers];
    const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`);
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`);
    if (head.length > 0) socket.unshift(head);
    const session = new Session(socket, endpoint);
    sessions.add(session);
    socket.once('close', () => sessions.delete(session));
  });
  // The HTTP server no longer tracks an upgraded socket, but its `close` still waits for it.
  server.on(CLOSE_IDLE, () => {
    // A server that still listens is only short of connections, and this one replaces many.
    for (const session of sessions) if (!(server.listening && session.isBusy)) session.finish();
  });
  closeToo(server, () => sessions);
  return server;
}

class Session {
  readonly #socket: Socket;
  readonly #endpoint: MuxEndpoint;
  readonly #reader = new FrameReader();
  #inFlight = 0;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #isFinishing = false;
  /** When the first byte of the incomplete frame arrived. */
  #frameStartedMs = 0;

  constructor(socket: Socket, endpoint: MuxEndpoint) {
    this.#socket = socket;
    this.#endpoint = endpoint;
    // Each forwarded request in flight listens for `close`.
    socket.setMaxListeners(0);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => socket.resume());
    socket.once('end', () => this.destroy());
    socket.once('close', () => endpoint.buffer.release());
  }

  get isBusy(): boolean {
    return this.#inFlight > 0 || performance.now() < this.#answeredMs + BUSY_MS;
  }

  /** Rejects further calls, and closes once those in flight are answered. */
  finish(): void {
    this.#isFinishing = true;
    if (this.#inFlight === 0) this.#socket.destroySoon();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    const reader = this.#reader;
    const nowMs = performance.now();
    const before = reader.buffered;
    const frames = reader.read(chunk);
    if (before === 0 || frames?.length) this.#frameStartedMs = nowMs;
    const isSlow = nowMs - this.#frameStartedMs > HTTP_LIMITS.requestTimeoutMs;
    if (frames === undefined || isSlow || !this.#endpoint.buffer.reserve(reader.buffered - before))
      this.destroy();
    else for (const frame of frames) void this.#answer(frame);
  }

  async #answer({ id, body: request }: Frame): Promise<void> {
    this.#inFlight++;
    const answer = this.#isFinishing ? undefined : await this.#endpoint.answer(request);
    this.#inFlight--;
    if (answer?.status === 200) this.#answeredMs = performance.now();
    if (!this.#socket.writable) return;
    const { status, body } = answer ?? { status: CLOSING, body: '' };
    const bytes = typeof body === 'string' ? Buffer.from(body) : body;
    // Stop reading from a peer that does not read its responses.
    if (!this.#socket.write(encodeFrame(id, status, bytes))) this.#socket.pause();
    if (this.#isFinishing || answer === undefined) this.finish();
  }
}
