// The HTTP listeners of `akamu serve` (ACME, admin, CA, EST and gossip), with their routes and TLS
// certificates.

import type { IncomingMessage, Server } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import { ACME_LIMITS } from '../../core/features/acme/limits.ts';
import { caById } from '../../core/features/ca/policy.ts';
import { drain, endKeepAlive } from '../../io/http/listen.ts';
import { Refusals } from '../api/refusals.ts';
import type { ServerSide } from '../api/route.ts';
import { programVersion } from '../cli/version.ts';
import { openConsole } from '../console/console.ts';
import { unlinkDisabled } from '../console/page.ts';
import { underBasePath } from '../features/acme/http/base-path.ts';
import { admitClients, clientTrust } from '../features/acme/http/client-certificates.ts';
import { describeClient, edge } from '../features/acme/http/edge.ts';
import { answerReader } from '../features/acme/mail.ts';
import { withStartPage } from '../features/acme/welcome/start-page.ts';
import { certificateSource } from '../features/certificates/queries/issued.ts';
import { countRequest, readExchange } from '../features/client-health/outcomes/exchange.ts';
import { HandshakeObserver } from '../features/client-health/outcomes/handshakes.ts';
import { loginUrl, withLogins } from '../features/enrollment/login/route.ts';
import { withLog } from '../features/issuance-log/endpoints.ts';
import { FirstLogin } from '../features/operators/first-login.ts';
import { AdminTls, adminHosts } from '../features/own-tls/admin-tls.ts';
import { identitySource } from '../features/own-tls/server-identity.ts';
import { hasCrlPort, probeCrl, withCrlHealth } from '../features/revocation/crl-health.ts';
import { CoverageSearch } from '../features/revocation/import/queries.ts';
import { caServer } from '../features/revocation/listener.ts';
import { OcspResponses } from '../features/revocation/ocsp.ts';
import { withOcsp } from '../features/revocation/ocsp-http.ts';
import { isWithdrawn, revokedBy } from '../features/revocation/own-revocation.ts';
import { certificateNames } from '../features/revocation/revoked-names.ts';
import { acceptProxyProtocol } from '../http/client-address.ts';
import { acceptTlsOnSamePort } from '../http/dual-protocol.ts';
import { clientListeners, type Listeners, openListeners } from '../http/listeners.ts';
import { createServer, type Observer, observeExceptions } from '../http/server.ts';
import { ListenerTls } from '../http/tls.ts';
import { PAGES, ROUTES, SINGLE_SIGN_ON } from '../routes.ts';
import { type AdminHandler, adminHandler, adminServer, peerServer } from './admin.ts';
import { ClientPorts } from './client-ports.ts';
import { enrollmentOptions, estServer, estTls } from './est-listener.ts';
import { exposition } from './metrics.ts';
import type { ServerNode } from './node.ts';

/** How long requests in flight may take once their listener has closed. */
const DRAIN_MS = 5_000;

type Routes = ReturnType<typeof withLog>;

export class NodeListeners {
  readonly servers: Listeners;
  readonly firstLogin: FirstLogin = new FirstLogin();
  readonly scrape: () => string;
  readonly #node: ServerNode;
  readonly #refusals: Refusals;
  readonly #acmeTls: ListenerTls | undefined;
  readonly #estTls: ListenerTls | undefined;
  readonly #adminTls: AdminTls;
  #addresses: ReturnType<typeof openListeners> | undefined;

  constructor(node: ServerNode) {
    const { config, engine, metrics, log } = node;
    this.#node = node;
    this.#acmeTls = config.tls.enabled ? acmeTls(node) : undefined;
    this.#estTls = config.estListenAddr === undefined ? undefined : estTls(node);
    node.listenerTls = this.#acmeTls ?? this.#estTls;
    const routes = publicRoutes(node);
    const acme = acmeServer(node, routes, this.#acmeTls);
    this.#refusals = new Refusals(node.audit.report);
    const admin = this.#adminRoutes();
    this.#adminTls = adminTls(node);
    node.components.push(this.#adminTls, ...[this.#acmeTls ?? [], this.#estTls ?? []].flat());
    this.scrape = exposition(metrics, engine, node.health);
    const peerMetrics = config.gossip?.serveMetrics ? this.scrape : undefined;
    this.servers = {
      acme,
      admin: adminServer(config, engine, this.scrape, admin, log, peerMetrics),
      ca: caServer(config, engine, routes, log),
      est: estServer(node, this.#estTls),
      gossip: peerServer(config, engine, admin, log, peerMetrics),
    };
    acceptProxyProtocol(this.servers.ca, () => node.live.current.server, log);
    acceptTlsOnSamePort(this.servers.admin, this.#adminTls.server, log);
    this.#acmeTls?.keep(acme as TlsServer);
    node.outcomes.noteSettings(config, this.#acmeTls?.certificate);
    node.onConfigure = (next) => {
      this.#acmeTls?.refresh();
      this.#estTls?.refresh();
      acme.keepAliveTimeout = next.server.keepAliveSecs * 1000;
      node.outcomes.noteSettings(next, this.#acmeTls?.certificate);
    };
  }

  /** Starts listening, unless it already does, and returns the addresses in use. */
  open(): ReturnType<typeof openListeners> {
    this.#addresses ??= this.#bind();
    return this.#addresses;
  }

  stopRenewals(): void {
    this.#acmeTls?.close();
    this.#estTls?.close();
    this.#adminTls.close();
  }

  /** Fails `/readyz` and ends keep-alive to move clients to other nodes, but keeps serving. */
  announceStop(): void {
    this.#node.engine.announceStop();
    const { acme, ca, est } = this.servers;
    for (const server of [acme, ca, est]) endKeepAlive(server);
  }

  /** Drains the listeners. Those that peers use go last: peers call back for the final writes. */
  async close(): Promise<void> {
    const { engine, log } = this.#node;
    const { acme, ca, est, admin, gossip } = this.servers;
    await engine.clientPorts?.stop();
    // A finalize request or an enrollment also waits for its certificate.
    await Promise.all([
      engine.leave(),
      drain(acme, DRAIN_MS, ACME_LIMITS.finalizeWaitMs),
      drain(est, DRAIN_MS, ACME_LIMITS.finalizeWaitMs),
      drain(ca, DRAIN_MS),
    ]);
    for (const peer of await engine.leave()) {
      log.warn('gossip', "peer may be missing this node's latest writes", { peer });
    }
    await engine.sendStopNotices();
    await Promise.all([drain(admin, DRAIN_MS), drain(gossip, DRAIN_MS)]);
    this.#refusals.close();
  }

  /** Also binds the ports that close until the node is ready, so that a taken one fails the start. */
  async #bind(): ReturnType<typeof openListeners> {
    const { config, engine, log } = this.#node;
    const addresses = await openListeners(config, this.servers);
    if (!config.server.listenOnlyWhenReady) return addresses;
    engine.clientPorts = new ClientPorts({
      listeners: clientListeners(this.servers, addresses).map((listener) => {
        return { ...listener, alsoServesCrls: listener.name === 'acme' && !hasCrlPort(config) };
      }),
      service: (alsoServesCrls) => engine.decideService(!alsoServesCrls),
      probeCrl: (done) => probeCrl(config, engine, done),
      log,
    });
    return addresses;
  }

  /** The routes for operators and peers: the admin API, the web console and gossip. */
  #adminRoutes(): AdminHandler {
    const { engine, live, log, metrics } = this.#node;
    const caName = () => live.current.ca.find(({ isDefault }) => isDefault)!.commonName;
    const views = {
      gossip: engine.gossip,
      operator: engine.operator,
      first: this.firstLogin,
      refusals: this.#refusals,
      server: serverSide(this.#node),
      pages: openConsole(() => ({
        caName: caName(),
        baseUrl: live.current.baseUrl,
        routes: ROUTES,
        pages: unlinkDisabled(PAGES, live.current),
      })),
      secret: () => this.#node.secret.current,
      settings: () => live.current.admin,
    };
    return adminHandler(views, log, metrics);
  }
}

/** ACME, OCSP and the issuance log. */
function publicRoutes(node: ServerNode): Routes {
  const { config, live, authorities, engine, issuanceLog, log } = node;
  const client = (message: IncomingMessage) => describeClient(message, live.current, node.policy);
  const observe: Observer = (request, response, seconds) => {
    const exchange = readExchange(request, response, live.current, Date.now());
    countRequest(node.metrics, log, exchange, seconds);
    node.outcomes.noteExchange(exchange);
  };
  const ocsp = new OcspResponses({
    authorities,
    validityMs: (id) => (caById(node.policy, id) ?? node.policy.cas[0]).crlNextUpdateMs,
    rootKeyFile: (id) => config.ca.find((ca) => ca.id === id)?.rootKeyFile,
    keyAccess: (id) => config.ca.find((ca) => ca.id === id),
    answer: engine.answer,
    nowMs: Date.now,
  });
  const acme = edge({ maxBodyBytes: config.server.maxBodyBytes, client }, engine.answer, observe);
  const logView = () => {
    const view = issuanceLog.opened?.view();
    // Until its initial sync is done, a node would report missing rows as the end of the log.
    const isBehind = engine.running?.node.context.gossip?.isSynced === false;
    return view && isBehind ? { ...view, reader: undefined } : view;
  };
  return observeExceptions(observe, withLog(logView, observe, withOcsp(ocsp, observe, log, acme)));
}

function acmeServer(node: ServerNode, routes: Routes, tls: ListenerTls | undefined): Server {
  const { config, live, engine, log } = node;
  const sessionKey = () => node.secret.current.key('sessions');
  const logins = { ...enrollmentOptions(node), sessionKey, tls: node.tlsFor('oidc') };
  const urlOf = (profile: string) => loginUrl(live.current, profile);
  const front = withStartPage(
    () => live.current,
    () => ({ ...node.policy.cas[0], profiles: node.policy.profiles, loginUrl: urlOf }),
    withLogins(logins, routes),
  );
  const server = createServer(
    underBasePath(config, withCrlHealth(config, engine, front)),
    log,
    tls?.options,
  );
  const handshakes = new HandshakeObserver(server, config, node.outcomes);
  acceptProxyProtocol(server, () => live.current.server, log, handshakes);
  admitClients(
    server,
    config,
    () => node.authorities.values(),
    (serial) => revokedBy(engine.operator(), serial),
    log,
    (...rejected) => handshakes.onRejectedCertificate(...rejected),
  );
  server.keepAliveTimeout = config.server.keepAliveSecs * 1000;
  return server;
}

function acmeTls(node: ServerNode): ListenerTls {
  const { config, engine, log } = node;
  const source = identitySource(config, () => node.issuer(), engine.record, engine.isClockWrong);
  const trust = clientTrust(config, () => node.authorities.values());
  const isDue = (serial: string) => isWithdrawn(engine.operator(), serial);
  return new ListenerTls(config, source, log, trust, isDue);
}

function adminTls(node: ServerNode): AdminTls {
  const { config, engine, log } = node;
  return new AdminTls({
    config,
    log,
    hosts: adminHosts(config),
    consoleHost: () => {
      const sso = SINGLE_SIGN_ON?.settings(node.live.current);
      return sso && new URL(sso.loginUrl).hostname;
    },
    issuing: () => node.issuer(),
    issued: engine.record,
    isClockWrong: engine.isClockWrong,
    isWithdrawn: (serial) => isWithdrawn(engine.operator(), serial),
  });
}

function serverSide(node: ServerNode): ServerSide {
  const { live, audit, apiReader: reader, statistics, authorities, store, issuanceLog, log } = node;
  const config = () => live.current;
  return {
    unreadyReason: () => node.engine.unreadyReason,
    config,
    audit,
    reader,
    coverageGaps: (serials) =>
      node.slots.get(CoverageSearch).gaps(node.engine.operator(), reader, authorities, serials),
    certificateNames: (revocations) => certificateNames(reader, authorities, revocations),
    statistics,
    secret: () => node.secret.current,
    authorities,
    caWatch: node.caWatch,
    health: node.health,
    journal: node.journal,
    writeWarning: () => node.journal.writeWarning,
    reload: (by) => node.reload(by),
    version: programVersion(),
    ...(store.sqlite && { sqlite: store.sqlite }),
    cosigners: () => issuanceLog.opened?.cosigners() ?? [],
    tlsFor: node.tlsFor,
    slots: node.slots,
    certificates: certificateSource(reader),
    caIds: () => [...authorities.keys()],
    readMailAnswer: answerReader(config, node.validator.resolver, log),
  };
}
