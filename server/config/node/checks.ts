// Errors and warnings about the listeners, TLS and the database.

import { collide, isServer, parseDatabaseUrl, parseListenAddress } from '../../../io/address.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import { quote } from '../../../io/printable.ts';
import { enforcesTls } from '../../../io/store/database-url.ts';
import type { Config } from '../config.ts';
import { pathsIn, requiredTogether, type Violation, violation } from '../violation.ts';
import { servesTls } from './client-listeners.ts';

const PASSTHROUGH =
  'a proxy that passes TLS through needs trusted_proxies and proxy_protocol (see docs/topics/proxies.md)';

export function listenerErrors(config: Config): readonly Violation[] {
  const { listenAddr, caListenAddr, estListenAddr, admin, gossip } = config;
  const all = [
    { what: 'the ACME listener', path: ['listen_addr'], text: listenAddr },
    { what: 'the admin listener', path: ['admin', 'listen_addr'], text: admin.listenAddr },
    { what: 'the plain HTTP listener', path: ['ca_listen_addr'], text: caListenAddr },
    { what: 'the EST listener', path: ['est_listen_addr'], text: estListenAddr },
    { what: 'the gossip listener', path: ['gossip', 'listen_addr'], text: gossip?.listenAddr },
  ].map((listener) => ({ ...listener, address: parseListenAddress(listener.text ?? '') }));
  return all.flatMap(({ what, path, address }, index) =>
    all.slice(0, index).flatMap((other) => {
      if (!address || !other.address || !collide(other.address, address)) return [];
      const message = `${other.what} and ${what} use the same address`;
      const key = path.length > 1 ? `[${path[0]}] ${path[1]}` : path[0];
      return violation([path, other.path], message, `use a different port for ${key}`);
    }),
  );
}

export function proxyErrors({ listenAddr, server }: Config): readonly Violation[] {
  const isUnix = parseListenAddress(listenAddr)?.kind === 'unix';
  if (!server.proxyProtocol || server.trustedProxies.length > 0 || isUnix) return [];
  const message = 'proxy_protocol is on, but no proxy is trusted';
  const fix = "list your load balancer's address in [server] trusted_proxies";
  return violation([['server', 'proxy_protocol']], message, fix);
}

export function serverTlsErrors(config: Config): readonly Violation[] {
  const { listenAddr, estListenAddr = '', baseUrl, tls } = config;
  const found: Violation[] = [];
  if (parseListenAddress(estListenAddr)?.kind === 'unix') {
    found.push({
      paths: [['est_listen_addr']],
      message: 'EST needs TLS, which is not supported on a Unix socket',
      fix: 'use an address such as "0.0.0.0:9443"',
    });
  }
  if (tls.enabled && parseListenAddress(listenAddr)?.kind === 'unix') {
    found.push({
      paths: [['tls', 'enabled'], ['listen_addr']],
      message: 'TLS is not supported on a Unix socket',
      fix: 'set [tls] enabled = false and terminate TLS in your reverse proxy',
    });
  }
  if (tls.enabled && baseUrl.startsWith('http:')) {
    found.push({
      paths: [['base_url'], ['tls', 'enabled']],
      message: 'base_url uses http, but TLS is enabled',
      fix: `use "https:${baseUrl.slice('http:'.length)}", or set [tls] enabled = false`,
    });
  }
  const unused = servesTls(config)
    ? tls.clientAuth
    : (tls.certFile ?? tls.keyFile ?? tls.clientAuth);
  if (!tls.enabled && unused !== undefined) {
    found.push({
      paths: pathsIn('tls', 'enabled', 'cert_file', 'key_file', 'client_auth'),
      message: '[tls] is disabled, but certificates are configured',
      fix: 'set enabled = true, or remove cert_file, key_file and client_auth',
    });
  }
  return [
    ...found,
    ...requiredTogether(['tls'], 'cert_file', tls.certFile, 'key_file', tls.keyFile),
  ];
}

export function databaseErrors({
  database: { url, maxConnections, requireTls },
}: Config): readonly Violation[] {
  const target = parseDatabaseUrl(url);
  if (target === undefined) return [];
  const { kind } = target;
  if (!isServer(target) && maxConnections !== 1) {
    return violation(
      pathsIn('database', 'max_connections', 'url'),
      'SQLite supports only one connection',
      'set max_connections = 1, or remove it',
    );
  }
  if (!isServer(target) || !requireTls || enforcesTls(target)) return [];
  const parameter = kind === 'postgres' ? 'sslmode=verify-full' : 'ssl-mode=VERIFY_IDENTITY';
  return violation(
    pathsIn('database', 'url', 'require_tls'),
    'require_tls is on, but the URL does not enforce TLS',
    `add the parameter ${parameter} to the URL`,
  );
}

export function baseUrlWarnings(config: Config): readonly Violation[] {
  const listener = parseListenAddress(config.listenAddr);
  if (listener?.kind !== 'tcp' || isBehindProxy(config)) return [];
  const url = new URL(config.baseUrl);
  const { hostname, protocol } = url;
  const paths = [['listen_addr'], ['base_url']];
  const isForAll = !isLoopbackHost(hostname);
  // A proxy may still bring clients here.
  const reportedAs = config.server.trustedProxies.length > 0 ? undefined : 'warning until served';
  const advice = config.tls.enabled && !config.server.proxyProtocol ? `; ${PASSTHROUGH}` : '';
  if (isForAll && isLoopbackHost(listener.host)) {
    const message = `base_url points to ${quote(hostname)}, but listen_addr accepts only local connections`;
    const fix = `set listen_addr = "0.0.0.0:${portOf(url)}", unless a local proxy forwards to it${advice}`;
    return [{ paths, message, fix, reportedAs }];
  }
  if (!isForAll && !isLoopbackHost(listener.host)) {
    const message = `base_url points to ${quote(hostname)}, which clients on other hosts cannot reach`;
    const fix = "use this server's hostname in base_url";
    return [{ paths: [['base_url'], ['listen_addr']], message, fix, reportedAs: 'warning' }];
  }
  if (listener.port === 0 || listener.port === portOf(url) || isBalanced(config)) return [];
  const message = `base_url uses port ${portOf(url)}, but listen_addr uses port ${listener.port}`;
  const host = `${protocol}//${hostname}:${listener.port}`;
  const fix = `set base_url = "${host}", unless you use a proxy or port forwarding${advice}`;
  // Containers and load balancers commonly forward the default port, which the node cannot see.
  const level = reportedAs && url.port === '' ? 'warning if unused' : reportedAs;
  return [{ paths: [['base_url'], ['listen_addr']], message, fix, reportedAs: level }];
}

export function startLimitWarnings({ debug }: Config): readonly Violation[] {
  if (!debug.unlimitedStarts) return [];
  const message = 'unlimited_starts is on, so a crash loop can stop replication in the cluster';
  const fix = 'remove it once the node has started, unless this is a test cluster';
  return [{ paths: [['debug', 'unlimited_starts']], message, fix }];
}

/** If a proxy terminates TLS, it decides which URLs reach which listener. */
export function isBehindProxy({ listenAddr, baseUrl, tls }: Config): boolean {
  const isSocket = parseListenAddress(listenAddr)?.kind === 'unix';
  return isSocket || (!tls.enabled && baseUrl.startsWith('https:'));
}

/** Clients reach a cluster through a load balancer, whose ports need not be those of the nodes. */
export function isBalanced({ gossip }: Config): boolean {
  return gossip !== undefined;
}

export function portOf({ port, protocol }: URL): number {
  return port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port);
}
