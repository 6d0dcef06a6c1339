// The admin and gossip listeners: health checks, metrics, peer endpoints, the admin API and the web
// console. Invariant: every request gets exactly one response, even if its handler fails.

import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { CANNOT_ISSUE } from '../../core/admin/errors.ts';
import { toResponse } from '../../core/admin/response.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { refusal } from '../../core/runtime/result.ts';
import type { Log } from '../../io/log.ts';
import { METRICS_CONTENT_TYPE, type Metrics } from '../../io/metrics.ts';
import { Intake } from '../../io/peer/intake.ts';
import { GOSSIP_PATHS, type GossipPathName, isPeerPath } from '../../io/peer/paths.ts';
import { PeerLog } from '../../io/peer/peer-log.ts';
import { type Answer, rendered, withHeader } from '../api/answer.ts';
import { isOverLoopback } from '../api/caller.ts';
import { OperatorRoutes } from '../api/handler.ts';
import type { Refusals } from '../api/refusals.ts';
import type { ServerSide } from '../api/route.ts';
import type { Config } from '../config/config.ts';
import { sharesAdminPort } from '../config/peer-address.ts';
import type { Console } from '../console/console.ts';
import { nearMiss } from '../features/acme/welcome/near-miss.ts';
import { otherIssuers, presentedChain, revokedChainError } from '../features/ca/distrust.ts';
import { Endpoints, type PeerView } from '../features/cluster/endpoints.ts';
import { acceptMux, MuxMessage } from '../features/cluster/mux-server.ts';
import { logHealthPage } from '../features/issuance-log/health.ts';
import {
  Authentication,
  type AuthenticationOptions,
} from '../features/operators/authentication.ts';
import { addCrlHealth, withCrlHealth } from '../features/revocation/crl-health.ts';
import { describeCaller } from '../http/client-address.ts';
import {
  degradedPage,
  healthPages,
  MAINTENANCE_HEALTH,
  type Page,
  pathOf,
  renderPage,
} from '../http/health.ts';
import { createServer, send } from '../http/server.ts';
import type { Engine } from '../node/engine.ts';
import { ROUTES, SINGLE_SIGN_ON } from '../routes.ts';

export interface AdminViews
  extends Omit<
    AuthenticationOptions,
    'view' | 'report' | 'sender' | 'hasRevokedIssuer' | 'otherIssuers' | 'sso'
  > {
  readonly gossip: () => PeerView;
  readonly operator: Engine['operator'];
  readonly server: ServerSide;
  readonly refusals: Refusals;
  /** Renders the web console page at this path, if there is one (server/console). */
  readonly pages: Console;
}

export interface AdminHandler {
  /** Handles a request, or returns false if it does not serve that path. */
  readonly serve: (path: string, message: IncomingMessage, reply: ServerResponse) => boolean;
  readonly endpoints: Endpoints;
}

const NAMES = Object.keys(GOSSIP_PATHS) as GossipPathName[];

export function adminHandler(views: AdminViews, log: Log, metrics: Metrics): AdminHandler {
  const failures = new PeerLog(log, () => performance.now(), 'node');
  const endpoints = new Endpoints(
    views.gossip,
    views.server.unreadyReason,
    new PeerLog(log),
    metrics,
    new Intake(),
  );
  const { report } = views.server.audit;
  const sender = (message: IncomingMessage) => describeCaller(message, views.server.config());
  const sso = () => SINGLE_SIGN_ON?.settings(views.server.config());
  const cas = () => [...views.server.authorities.values()];
  const authentication = new Authentication({
    ...views,
    view: views.operator,
    report,
    sender,
    sso,
    hasRevokedIssuer: (leaf) => revokedChainError(presentedChain(leaf), cas()) !== undefined,
    otherIssuers: (leaf) => otherIssuers(leaf, cas()),
  });
  const operator = new OperatorRoutes(
    ROUTES,
    views.operator,
    views.server,
    authentication,
    views.refusals,
  );
  const answer = async (path: string, message: IncomingMessage): Promise<Answer | undefined> => {
    const name = NAMES.find((each) => GOSSIP_PATHS[each].path === path);
    if (name !== undefined && message.method === 'POST') return endpoints.answer(name, message);
    const methods = operator.methods(path);
    if (methods.includes(message.method ?? '')) return operator.answer(path, message);
    return wrongMethod([...(name === undefined ? [] : ['POST']), ...methods]);
  };
  const openApi = operator.pageApi.bind(operator);
  const servePage = (path: string, message: IncomingMessage) => {
    const request = { message, server: views.server, node: views.operator, authentication, log };
    return (
      SINGLE_SIGN_ON?.serve(path, request) ?? views.pages(path, message, openApi, sso()?.loginUrl)
    );
  };
  const serve: AdminHandler['serve'] = (path, message, reply) => {
    const isRoute = isPeerPath(path) || operator.methods(path).length > 0;
    const isPage = !isRoute && message.method === 'GET';
    const page = isPage ? servePage(path, message) : undefined;
    if (!isRoute && page === undefined) return false;
    (page ?? answer(path, message)).then(
      (response) => response && send(message, reply, rendered(response)),
      (error: unknown) => {
        const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
        failures.log('error', 'request failed with an internal error', undefined, { path, reason });
        send(message, reply, toResponse(FAILED));
      },
    );
    return true;
  };
  return { serve, endpoints };
}

function wrongMethod(methods: readonly string[]): WebResponse {
  const fix = `use ${methods.join(' or ')}`;
  const refused = refusal('method_not_allowed', 'method not allowed', fix);
  return withHeader(refused, 'Allow', methods.join(', '));
}

const FAILED = refusal('internal_error', 'internal server error', "check the node's log");
const UNKNOWN_ROUTE = toResponse(
  refusal(
    'unknown_route',
    'unknown path',
    'see /admin/openapi.json for the API, or open /admin/ui/ for the web console',
  ),
);

/**
 * Creates the server for the admin listener. If it is bound to all addresses only for the
 * sake of peers, everything but gossip and `peerMetrics` is served over loopback only.
 */
export function adminServer(
  config: Config,
  engine: Engine,
  metrics: () => string,
  admin: AdminHandler,
  log: Log,
  peerMetrics?: () => string,
): Server {
  const peers = peersOnly(admin, peerMetrics);
  const reason = () => engine.reason;
  const pages = new Map([...healthPages(engine, reason), ['/metrics', metricsPage(metrics)]]);
  const maintenancePages = healthPages(engine, reason, () =>
    engine.rejectsWrites ? degradedPage(CANNOT_ISSUE) : undefined,
  );
  const routes = addCrlHealth(config, engine, (message, reply) => {
    const path = pathOf(message.url);
    if (admin.serve(path, message, reply)) return;
    if (message.url === MAINTENANCE_HEALTH) {
      void logHealthPage(engine).then((logPage) => {
        const page = logPage ? () => logPage : maintenancePages.get(path);
        send(message, reply, renderPage(message.method, page));
      });
      return;
    }
    const isAdminPath = path === '/admin' || path.startsWith('/admin/');
    const response = isAdminPath ? UNKNOWN_ROUTE : renderPage(message.method, pages.get(path));
    send(message, reply, (response.status === 404 && nearMiss(message)) || response);
  });
  const isShared = sharesAdminPort(config);
  return withMux(admin, log, (message, reply) => {
    if (isShared && !isOverLoopback(message.socket)) peers(message, reply);
    else routes(message, reply);
  });
}

/** Creates a server for peer traffic, and for `metrics` if they are given. */
export function peerServer(
  config: Config,
  engine: Engine,
  admin: AdminHandler,
  log: Log,
  metrics?: () => string,
): Server {
  return withMux(admin, log, withCrlHealth(config, engine, peersOnly(admin, metrics)));
}

function metricsPage(metrics: () => string): () => Page {
  return () => ({ status: 200, type: METRICS_CONTENT_TYPE, body: metrics() });
}

/** The upgrade leads only to a peer endpoint, so it needs no check for loopback. */
function withMux({ endpoints }: AdminHandler, log: Log, handler: RequestListener): Server {
  return acceptMux(createServer(handler, log, undefined, MuxMessage), endpoints);
}

/** Peers only POST. With another method, a peer path can be a route of the admin API. */
function peersOnly(admin: AdminHandler, metrics: (() => string) | undefined): RequestListener {
  return (message, reply) => {
    const path = pathOf(message.url);
    const isGossip = message.method === 'POST' && isPeerPath(path);
    if (isGossip && admin.serve(path, message, reply)) return;
    const page = metrics && path === '/metrics' ? metricsPage(metrics) : undefined;
    send(message, reply, renderPage(message.method, page));
  };
}
