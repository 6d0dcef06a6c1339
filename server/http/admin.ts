// The admin listener: liveness, readiness, metrics and cluster traffic. Invariant: of these, only
// the two health checks are also public. Never here: anything that ACME clients need.

import type { RequestListener, Server } from 'node:http';
import { responseOf } from '../../core/contract/admin-response.ts';
import type { WebResponse } from '../../core/contract/effect.ts';
import { refusal } from '../../core/runtime/result.ts';
import type { Log } from '../../io/log.ts';
import { METRICS_CONTENT_TYPE } from '../../io/metrics.ts';
import { isPeerPath } from '../../io/peer/paths.ts';
import { isOverLoopback } from '../api/caller.ts';
import { acceptMux, MuxMessage } from '../features/cluster/mux-server.ts';
import type { Engine } from '../node/engine.ts';
import type { GossipListener } from './admin-listener.ts';
import { createServer, send } from './server.ts';

interface Page {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const TEXT = 'text/plain; charset=utf-8';
export const NOT_FOUND: WebResponse = response({ status: 404, type: TEXT, body: 'not found\n' });
const REFUSED = response({ status: 405, type: TEXT, body: 'use GET\n' });
export const USE_GET: WebResponse = {
  ...REFUSED,
  headers: [...REFUSED.headers, ['Allow', 'GET, HEAD']],
};
const UNKNOWN_ROUTE = responseOf(
  refusal(
    'unknown_route',
    'unknown path',
    'see /admin/openapi.json for the API, or open /admin/ui/ for the web console',
  ),
);

/**
 * Creates the server for the admin listener. `isShared`: it is bound to all addresses only for the
 * sake of peers, so everything but gossip is served over loopback only.
 */
export function adminServer(
  engine: Engine,
  metrics: () => string,
  gossip: GossipListener,
  log: Log,
  isShared: boolean = false,
): Server {
  const peers = peersOnly(gossip);
  const pages: ReadonlyMap<string, () => Page> = new Map([
    ...healthPages(engine, () => engine.reason),
    ['/metrics', () => ({ status: 200, type: METRICS_CONTENT_TYPE, body: metrics() })],
  ]);
  return withMux(gossip, log, (message, reply) => {
    if (isShared && !isOverLoopback(message.socket)) {
      peers(message, reply);
      return;
    }
    const path = pathOf(message.url);
    if (gossip.serve(path, message, reply)) return;
    const isAdminPath = path === '/admin' || path.startsWith('/admin/');
    send(message, reply, isAdminPath ? UNKNOWN_ROUTE : render(message.method, pages.get(path)));
  });
}

/** Creates a server for peer traffic only. */
export function peerServer(engine: Engine, gossip: GossipListener, log: Log): Server {
  return withMux(gossip, log, withHealth(engine, peersOnly(gossip)));
}

/** The upgrade leads only to a peer endpoint, so it needs no check for loopback. */
function withMux({ endpoints }: GossipListener, log: Log, handler: RequestListener): Server {
  return acceptMux(createServer(handler, log, undefined, MuxMessage), endpoints);
}

/** Peers only POST. With another method, a peer path can be a route of the admin API. */
function peersOnly(gossip: GossipListener): RequestListener {
  return (message, reply) => {
    const path = pathOf(message.url);
    const isGossip = message.method === 'POST' && isPeerPath(path);
    if (!isGossip || !gossip.serve(path, message, reply)) send(message, reply, NOT_FOUND);
  };
}

/** Serves the health checks, and passes other requests to `next`. */
export function withHealth(engine: Engine, next: RequestListener): RequestListener {
  const pages = healthPages(engine, () => undefined);
  return (message, reply) => {
    const page = message.url?.startsWith('/acme/') ? undefined : pages.get(pathOf(message.url));
    if (page === undefined) next(message, reply);
    else send(message, reply, render(message.method, page));
  };
}

function healthPages(
  engine: Engine,
  reason: () => string | undefined,
): ReadonlyMap<string, () => Page> {
  return new Map([
    ['/healthz', () => ({ status: 200, type: TEXT, body: 'alive\n' })],
    [
      '/readyz',
      () => {
        const { fault } = engine;
        if (fault === undefined) return { status: 200, type: TEXT, body: 'ready\n' };
        const more = reason();
        const body = `not ready: ${fault}${more === undefined ? '' : `\n${more}`}\n`;
        return { status: 503, type: TEXT, body };
      },
    ],
  ]);
}

function render(method: string | undefined, page: (() => Page) | undefined): WebResponse {
  if (page === undefined) return NOT_FOUND;
  return method === 'GET' || method === 'HEAD' ? response(page()) : USE_GET;
}

function response({ status, type, body }: Page): WebResponse {
  const headers = [
    ['Content-Type', type],
    ['Cache-Control', 'no-store'],
  ] as const;
  return { status, headers, body, route: 'admin' };
}

function pathOf(url: string | undefined): string {
  return (url ?? '/').split('?', 1)[0]!;
}
