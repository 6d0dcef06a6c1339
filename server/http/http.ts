// The HTTP edge: bytes in, a WebRequest out; a WebResponse in, bytes out. Bodies are capped while
// they arrive, slow and idle connections are closed, and a client that goes away is forgotten.
// Invariant: nothing of a body beyond the cap is kept.

import {
  createServer as createPlainServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { WebResponse } from '../../core/contract/effect.ts';
import type { BodyFault, WebRequest } from '../../core/contract/input.ts';
import type { Log } from '../../io/log.ts';
import type { Answerer } from '../node/engine.ts';
import { Notices } from '../peer/peer-log.ts';
import { isGone } from './caller.ts';
import { chainAsAsked } from './chain-format.ts';
import type { ClientAddress } from './client-address.ts';

/** Time and size bounds of a listener, milliseconds and bytes. */
export const HTTP_LIMITS = {
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 75_000,
  /** Until a connection that has asked nothing is closed; longer than any answer takes. */
  silenceMs: 30_000,
  handshakeMs: 10_000,
  /** How much of a refused body may still come, and how long nothing of it. */
  restBytes: 67_108_864,
  restSilenceMs: 1_000,
  /** How often connections are held to these times. */
  checkMs: 5_000,
  headerBytes: 16_384,
  targetLength: 2_048,
  connections: 10_000,
} as const;

/** How long a body may be, bytes. */
export interface EdgeOptions {
  readonly maxBodyBytes: number;
  readonly client?: ClientAddress;
}

/** Told about every request that was answered. */
export type Observer = (
  request: { readonly method: string; readonly target: string },
  response: WebResponse,
  seconds: number,
) => void;

/** A server for `handler`, with TLS when there is a context for it. `log`: hears where it throws. */
export function createServer(handler: RequestListener, log?: Log, tls?: ServerOptions): Server {
  const listener = guarded(handler, log);
  const options = {
    maxHeaderSize: HTTP_LIMITS.headerBytes,
    headersTimeout: HTTP_LIMITS.headersTimeoutMs,
    requestTimeout: HTTP_LIMITS.requestTimeoutMs,
    keepAliveTimeout: HTTP_LIMITS.keepAliveTimeoutMs,
    connectionsCheckingInterval: HTTP_LIMITS.checkMs,
    noDelay: true,
  };
  const server =
    tls === undefined
      ? createPlainServer(options, listener)
      : createTlsServer(
          { ...options, handshakeTimeout: HTTP_LIMITS.handshakeMs, ...tls },
          listener,
        );
  server.maxConnections = HTTP_LIMITS.connections;
  // headersTimeout begins with the first byte; a client that sends none would stay for good.
  server.setTimeout(HTTP_LIMITS.silenceMs);
  return server;
}

/** One request that a listener stumbles over must not end the process, and all others with it. */
function guarded(listener: RequestListener, log: Log | undefined): RequestListener {
  const notices = log && new Notices(log, () => performance.now(), 'node');
  return (message, reply) => {
    try {
      listener(message, reply);
    } catch (error) {
      const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const path = message.url?.split('?', 1)[0];
      notices?.say('error', 'request failed with an internal error', undefined, { path, reason });
      if (reply.headersSent) reply.destroy();
      else send(message, reply, FAILED);
    }
  };
}

/** A request listener in front of the core. */
export function edge(options: EdgeOptions, answerer: Answerer, observe: Observer): RequestListener {
  return (message, reply) => {
    const startedMs = performance.now();
    readBody(message, options.maxBodyBytes, (body) => {
      if (reply.destroyed || isGone(message)) return;
      const web = toWebRequest(message, body, options.client?.(message));
      let isOpen = true;
      const abandon = answerer(web, (answer = STOPPED) => {
        isOpen = false;
        observe(web, answer, (performance.now() - startedMs) / 1000);
        send(message, reply, chainAsAsked(message.headers.accept, answer));
      });
      if (isOpen) reply.once('close', abandon);
    });
  };
}

/** Writes a response; the body of an answer to HEAD is left out by its length only. */
export function send(message: IncomingMessage, reply: ServerResponse, response: WebResponse): void {
  if (reply.destroyed) return;
  const { body } = response;
  const headers: string[] = [];
  // getssl looks for "location" in every header, and the names of these hold it.
  const isCrossOrigin = message.headers.origin !== undefined;
  for (const [name, value] of response.headers) {
    if (isCrossOrigin || !name.startsWith('Access-Control-')) headers.push(name, value);
  }
  if (isKnown(message, response)) {
    reply.writeHead(304, headers).end();
    return;
  }
  const bytes = Buffer.byteLength(body);
  if (response.status !== 204) headers.push('Content-Length', String(bytes));
  const isRefusedEarly = !message.complete && hasBody(message);
  if (isRefusedEarly) headers.push('Connection', 'close');
  reply.writeHead(response.status, headers);
  // ASCII, which nearly every answer is, is written as it stands.
  const encoding = bytes === body.length ? 'latin1' : 'utf8';
  const content = message.method === 'HEAD' ? '' : body;
  if (!isRefusedEarly) {
    reply.end(content, encoding);
    return;
  }
  reply.write(content, encoding);
  passOver(message, () => {
    reply.once('finish', () => message.destroy());
    reply.end();
  });
}

/**
 * Lets the rest of a refused body come, and forgets it. Many clients listen only once they have said
 * all; a connection that is closed before takes the answer with it.
 */
function passOver(message: IncomingMessage, done: () => void): void {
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

/** One that is answered at once is not complete yet, also when nothing more will come. */
function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

/** Whether the client has this very body, and only asks if it is still the one (RFC 9110 §13.1.2). */
function isKnown({ method, headers }: IncomingMessage, response: WebResponse): boolean {
  const known = headers['if-none-match'];
  if (known === undefined || response.status !== 200 || method === 'POST') return false;
  const tag = response.headers.find(([name]) => name === 'ETag')?.[1];
  const tags = known.split(',').map((each) => each.trim().replace(/^W\//, ''));
  return tag !== undefined && tags.includes(tag);
}

const FAILED: WebResponse = {
  status: 500,
  headers: [['Content-Type', 'application/problem+json']],
  body: JSON.stringify({
    type: 'urn:ietf:params:acme:error:serverInternal',
    detail: 'internal error; see the server log for details',
    status: 500,
  }),
  route: 'none',
  problem: 'serverInternal',
};

/** The answer of a node that is stopping or has stopped. */
export const STOPPED: WebResponse = {
  status: 503,
  headers: [
    ['Content-Type', 'application/problem+json'],
    ['Retry-After', '1'],
  ],
  body: JSON.stringify({
    type: 'urn:ietf:params:acme:error:serverInternal',
    detail: 'this node is temporarily unavailable; try again',
    status: 503,
  }),
  route: 'none',
  problem: 'serverInternal',
};

function toWebRequest(
  message: IncomingMessage,
  body: string | BodyFault,
  client: string | undefined,
): WebRequest {
  const target = message.url ?? '/';
  const contentType = message.headers['content-type'] ?? '';
  return {
    method: message.method ?? 'GET',
    target: target.length > HTTP_LIMITS.targetLength ? '/' : target,
    contentType: contentType.split(';', 1)[0]!.trim().toLowerCase(),
    body,
    ...(client !== undefined && { client }),
  };
}

/** Collects a body and calls back once, also when it is refused; never when the client goes. */
function readBody(
  message: IncomingMessage,
  maxBytes: number,
  done: (body: string | BodyFault) => void,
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

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decode(chunks: readonly Buffer[]): string | BodyFault {
  if (chunks.length === 0) return '';
  try {
    return UTF8.decode(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
  } catch {
    return { fault: 'not UTF-8' };
  }
}
