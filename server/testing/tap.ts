// A proxy in front of a node's admin listener that records traffic and can corrupt or drop it.
// Invariant: other traffic passes unchanged, but protocol upgrades do not: like most proxies, it
// drops their headers (RFC 9110 §7.6.1).

import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { freeStablePort } from '../../tools/rig/ports.ts';

export interface Passed {
  readonly path: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
  /** Set once the response has passed. */
  status?: number;
}

export interface Tap {
  readonly url: string;
  /** Requests, oldest first. */
  readonly passed: readonly Passed[];
  /** Modifies later responses. */
  spoil(change: ((path: string, body: Buffer) => Buffer) | undefined): void;
  /** Sends later requests to another node. */
  aim(url: string): void;
  close(): Promise<void>;
}

/** `drops` is checked for each request, and again for its response. */
export async function startTap(firstUrl: string, drops?: (call: Passed) => boolean): Promise<Tap> {
  let targetUrl = firstUrl;
  const passed: Passed[] = [];
  let change: ((path: string, body: Buffer) => Buffer) | undefined;
  const server: Server = createServer(async (incoming, outgoing) => {
    const path = incoming.url ?? '';
    const body = await collect(incoming);
    const call: Passed | undefined = body && { path, headers: incoming.headers, body };
    if (call === undefined || drops?.(call)) return void outgoing.destroy();
    passed.push(call);
    const { method } = incoming;
    const { connection: _, upgrade: __, ...headers } = incoming.headers;
    const forwarded = request(`${targetUrl}${path}`, { method: method!, headers });
    forwarded.on('error', () => outgoing.destroy());
    forwarded.on('response', async (answer) => {
      const responseBody = await collect(answer);
      if (responseBody === undefined || drops?.(call)) return void outgoing.destroy();
      call.status = answer.statusCode ?? 500;
      const changed = change?.(path, responseBody) ?? responseBody;
      const { 'content-length': _, ...rest } = answer.headers;
      outgoing.writeHead(call.status, { ...rest, 'content-length': changed.length });
      outgoing.end(changed);
    });
    forwarded.end(body);
  });
  const port = await freeStablePort();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${port}`,
    passed,
    spoil: (wanted) => {
      change = wanted;
    },
    aim: (url) => {
      targetUrl = url;
    },
    close: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

/** Undefined if the sender has disconnected. */
function collect(message: IncomingMessage): Promise<Buffer | undefined> {
  return buffer(message).catch(() => undefined);
}
