// What every HTTP listener shares: timeouts, reading a body and writing a response.
// Invariant: no body bytes beyond the limit are kept.

import {
  createServer as createPlainServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { fromUtf8 } from '../../core/lib/bytes.ts';
import { errorCode, errorMessage } from '../../core/lib/errors.ts';
import type { BodyError, WebResponse } from '../../core/lib/web.ts';
import type { Log } from '../../io/log.ts';
import { PeerLog } from '../../io/peer/peer-log.ts';

/** A listener's timeouts and size limits, in milliseconds and bytes. */
export const HTTP_LIMITS = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 75_000,
  /** The idle timeout before a first request. Longer than any response takes. */
  silenceMs: 30_000,
  handshakeMs: 10_000,
  /** Limits on discarding the rest of a rejected body: its size, and the idle time. */
  restBytes: 67_108_864,
  restSilenceMs: 1_000,
  /** How often these timeouts are checked. */
  checkMs: 5_000,
  headerBytes: 16_384,
  targetLength: 2_048,
  connections: 10_000,
} as const;

export interface ObservedRequest {
  readonly message: IncomingMessage;
  readonly target: string;
  /** Of an ACME request. */
  readonly body?: string | BodyError;
}

export interface ObservedResponse extends WebResponse {
  /** Why the request failed, for operators, if the body does not say. */
  readonly reason?: string;
}

/** Called for every answered request. */
export type Observer = (
  request: ObservedRequest,
  response: ObservedResponse,
  seconds: number,
) => void;

/** Creates a server for `handler`, with TLS if `tls` is given. Exceptions go to `log`. */
export function createServer(
  handler: RequestListener,
  log?: Log,
  tls?: ServerOptions,
  messageClass: typeof IncomingMessage = IncomingMessage,
): Server {
  const listener = guarded(handler, log);
  const options = {
    maxHeaderSize: HTTP_LIMITS.headerBytes,
    headersTimeout: HTTP_LIMITS.headersTimeoutMs,
    requestTimeout: HTTP_LIMITS.requestTimeoutMs,
    keepAliveTimeout: HTTP_LIMITS.keepAliveTimeoutMs,
    connectionsCheckingInterval: HTTP_LIMITS.checkMs,
    noDelay: true,
    IncomingMessage: messageClass,
  };
  const server =
    tls === undefined
      ? createPlainServer(options, listener)
      : createTlsServer(
          { ...options, handshakeTimeout: HTTP_LIMITS.handshakeMs, ...tls },
          listener,
        );
  server.maxConnections = HTTP_LIMITS.connections;
  // headersTimeout starts at the first byte, so a client that sends none would stay forever.
  server.setTimeout(HTTP_LIMITS.silenceMs);
  return server.on('clientError', rejectUnparsed);
}

const CLIENT_ERRORS: ReadonlyMap<string, number> = new Map([
  ['HPE_HEADER_OVERFLOW', 431],
  ['HPE_CHUNK_EXTENSIONS_OVERFLOW', 413],
  ['ERR_HTTP_REQUEST_TIMEOUT', 408],
]);

/** Node.js would close at once, and a client that is still sending would lose the response. */
function rejectUnparsed(error: Error, socket: Duplex): void {
  const code = errorCode(error) ?? '';
  const isParseError = code.startsWith('HPE_');
  const status = CLIENT_ERRORS.get(code) ?? (isParseError ? 400 : undefined);
  if (status && socket.writable)
    socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
  if (isParseError) setTimeout(() => socket.destroy(), HTTP_LIMITS.restSilenceMs).unref();
  else socket.destroy();
}

/** An exception in one request must not crash the process and take all others with it. */
function guarded(listener: RequestListener, log: Log | undefined): RequestListener {
  const notices = log && new PeerLog(log, () => performance.now(), 'node');
  return (message, reply) => {
    try {
      listener(message, reply);
    } catch (error) {
      const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const path = message.url?.split('?', 1)[0];
      notices?.log('error', 'request failed with an internal error', undefined, { path, reason });
      if (reply.headersSent) reply.destroy();
      else send(message, reply, FAILED);
    }
  };
}

/** Lets `observe` see the requests that end in an exception, which the server answers with 500. */
export function observeExceptions(observe: Observer, listener: RequestListener): RequestListener {
  return (message, reply) => {
    try {
      listener(message, reply);
    } catch (error) {
      const request = { message, target: message.url ?? '/' };
      observe(request, { ...FAILED, reason: errorMessage(error) }, 0);
      throw error;
    }
  };
}

/** Writes a response. For HEAD, it omits the body but keeps its Content-Length. */
export function send(message: IncomingMessage, reply: ServerResponse, response: WebResponse): void {
  if (reply.destroyed) return;
  const { body } = response;
  const headers: string[] = [];
  // getssl searches all headers for "location", which the CORS headers contain.
  const isCrossOrigin = message.headers.origin !== undefined;
  for (const [name, value] of response.headers) {
    if (isCrossOrigin || !name.startsWith('Access-Control-')) headers.push(name, value);
  }
  if (isNotModified(message, response)) {
    reply.writeHead(304, headers).end();
    return;
  }
  const bytes = Buffer.byteLength(body);
  if (response.status !== 204) headers.push('Content-Length', String(bytes));
  const isRefusedEarly = !message.complete && hasBody(message);
  if (isRefusedEarly) headers.push('Connection', 'close');
  reply.writeHead(response.status, headers);
  // Nearly every response is ASCII, which needs no UTF-8 encoding.
  const encoding = bytes === body.length ? 'latin1' : 'utf8';
  const content = message.method === 'HEAD' ? '' : body;
  if (!isRefusedEarly) {
    reply.end(content, encoding);
    return;
  }
  reply.write(content, encoding);
  discardBody(message, () => {
    reply.once('finish', () => message.destroy());
    reply.end();
  });
}

/**
 * Reads and discards the rest of a rejected body. Many clients read the response only after they
 * have sent everything, and would lose it if the connection closed earlier.
 */
function discardBody(message: IncomingMessage, done: () => void): void {
  let length = 0;
  const timer = setTimeout(end, HTTP_LIMITS.restSilenceMs);
  function end(): void {
    clearTimeout(timer);
    message.off('data', count).off('end', end).off('close', end);
    done();
  }
  function count(chunk: Buffer): void {
    length += chunk.length;
    if (length > HTTP_LIMITS.restBytes) end();
    else timer.refresh();
  }
  message.on('data', count).once('end', end).once('close', end).resume();
}

/** A request that is answered immediately is not `complete` yet, even if it has no body. */
function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** Whether If-None-Match shows that the client already has this body (RFC 9110 §13.1.2). */
function isNotModified({ method, headers }: IncomingMessage, response: WebResponse): boolean {
  const known = headers['if-none-match'];
  if (known === undefined || response.status !== 200 || method === 'POST') return false;
  const tag = response.headers.find(([name]) => name === 'ETag')?.[1];
  const tags = known.split(',').map((each) => each.trim().replace(/^W\//, ''));
  return tag !== undefined && tags.includes(tag);
}

const FAILED = serverProblem(500, 'internal error; see the server log for details');
/** The answer of a node that is stopping or has stopped. */
export const STOPPED = serverProblem(503, 'this node is temporarily unavailable; try again');

function serverProblem(status: number, detail: string): WebResponse {
  const retry = status === 503 ? [['Retry-After', '1'] as const] : [];
  return {
    status,
    headers: [['Content-Type', 'application/problem+json'], ...retry],
    body: JSON.stringify({ type: 'urn:ietf:params:acme:error:serverInternal', detail, status }),
    route: 'none',
    problem: 'serverInternal',
  };
}

/** Reads a body and calls back once, even if it is rejected, but not if the client leaves. */
export function readBody(
  message: IncomingMessage,
  maxBytes: number,
  done: (body: string | BodyError) => void,
): void {
  if (Number(message.headers['content-length'] ?? 0) > maxBytes) {
    done({ fault: 'too large' });
    return;
  }
  const chunks: Buffer[] = [];
  let length = 0;
  message.on('data', (chunk: Buffer) => {
    length += chunk.length;
    if (length <= maxBytes) chunks.push(chunk);
    else if (length - chunk.length <= maxBytes) {
      message.pause();
      done({ fault: 'too large' });
    }
  });
  message.on('end', () => {
    if (length <= maxBytes) done(decode(chunks));
  });
  message.on('error', () => {});
}

function decode(chunks: readonly Buffer[]): string | BodyError {
  if (chunks.length === 0) return '';
  return (
    fromUtf8(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)) ?? { fault: 'not UTF-8' }
  );
}
