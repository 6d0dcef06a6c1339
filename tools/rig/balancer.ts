// A load balancer that terminates TLS and sends every request to a random node. With health checks,
// it leaves out the nodes whose /readyz fails.
// Invariant: it keeps no state about clients. A node that refuses the connection is skipped; a
// connection that breaks after that breaks the client's too, since the request may have been
// processed.
// Never here: retries of requests that were sent.

import { readFileSync } from 'node:fs';
import { Agent, request as forward, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { getText } from './connection.ts';
import { CHECK_TIMEOUT_MS, Health } from './health.ts';
import type { Prng } from './prng.ts';
import type { TlsIdentity } from './tls-identity.ts';

/** How long a node may take to respond, ms; clients wait about as long. */
const ANSWER_LIMIT_MS = 30_000;

export interface Balancer {
  /** Requests given to each node so far. */
  readonly counts: readonly number[];
  /** Takes a node out of rotation or puts it back, as an operator does around a stop. */
  readonly use: (node: number, isUsed: boolean) => void;
  /** Until this call, every node counts as up. */
  readonly startHealthChecks: () => void;
  readonly health: readonly Health[];
  readonly close: () => void;
}

/** Listens on `port` of 127.0.0.1. */
export async function startBalancer(
  port: number,
  identity: TlsIdentity,
  nodePorts: readonly number[],
  prng: Prng,
): Promise<Balancer> {
  const counts = nodePorts.map(() => 0);
  const inUse = new Set(nodePorts.keys());
  const health = nodePorts.map(() => new Health());
  const agents = nodePorts.map(() => new Agent({ keepAlive: true, maxSockets: 64 }));
  const server: Server = createServer(
    {
      cert: readFileSync(identity.certificateFile),
      key: readFileSync(identity.keyFile),
      keepAlive: true,
      // certbot fails if an idle connection closes just as it sends the next request.
      keepAliveTimeout: 120_000,
    },
    (incoming, outgoing) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('end', () => {
        const candidates = [...inUse].filter((node) => health[node]!.isUp);
        give(incoming, outgoing, Buffer.concat(chunks), candidates);
      });
    },
  );

  function give(
    incoming: IncomingMessage,
    outgoing: ServerResponse,
    body: Buffer,
    candidates: readonly number[],
  ): void {
    if (candidates.length === 0) {
      outgoing.destroy();
      return;
    }
    const node = candidates[prng.between(0, candidates.length - 1)]!;
    counts[node]!++;
    const request = forward(
      {
        host: '127.0.0.1',
        port: nodePorts[node]!,
        agent: agents[node]!,
        method: incoming.method ?? 'GET',
        path: incoming.url ?? '/',
        headers: { ...incoming.headers, host: 'backend.internal' },
        timeout: ANSWER_LIMIT_MS,
      },
      (answer) => {
        outgoing.writeHead(answer.statusCode ?? 502, answer.rawHeaders);
        answer.pipe(outgoing);
        answer.on('error', () => outgoing.destroy());
      },
    );
    request.on('timeout', () => request.destroy(new Error('the node took too long')));
    request.on('error', (error: NodeJS.ErrnoException) => {
      const isRefused = error.code === 'ECONNREFUSED' && !outgoing.headersSent;
      if (isRefused)
        give(
          incoming,
          outgoing,
          body,
          candidates.filter((other) => other !== node),
        );
      else if (isStale(request, error) && !outgoing.headersSent) {
        give(incoming, outgoing, body, candidates);
      } else outgoing.destroy();
    });
    request.end(body);
  }

  async function checkHealth(node: number): Promise<void> {
    const url = `http://127.0.0.1:${nodePorts[node]!}/readyz`;
    while (server.listening) {
      health[node]!.record((await getText(url, CHECK_TIMEOUT_MS)) !== undefined);
      await sleep(health[node]!.pauseMs, undefined, { ref: false });
    }
  }

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  return {
    counts,
    use: (node, isUsed) => {
      if (isUsed) inUse.add(node);
      else inUse.delete(node);
    },
    startHealthChecks: () => {
      for (const node of nodePorts.keys()) void checkHealth(node);
    },
    health,
    close: () => {
      server.close();
      server.closeAllConnections();
      for (const agent of agents) agent.destroy();
    },
  };
}

/**
 * The node closed a keep-alive connection before it saw the request (RFC 9110 §9.2.2). If a reused
 * connection breaks before any response byte, assume that nothing was processed. That may be wrong
 * if the node has just died, but a client that retries must cope with that anyway.
 */
function isStale(request: ReturnType<typeof forward>, error: NodeJS.ErrnoException): boolean {
  return request.reusedSocket && error.code === 'ECONNRESET';
}
