// Load balancer configurations for a cluster: HAProxy, nginx and Caddy.
// Invariant: a balancer passes TLS through wherever it can, so that it needs no certificate. Only
// validated host names and numbers are written into a configuration. While no node is ready, requests
// go to the nodes that can still serve CRLs.

import { isLoopback, listenText, parseListenAddress } from '../../../../io/address.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';
import { portOf } from '../../../config/node/checks.ts';
import { caAddresses } from '../../ca/addresses.ts';
import { CRL_HEALTH } from '../../revocation/crl-health.ts';

/** Ports of the balancer, and the port of the nodes that they forward to. */
interface Route {
  readonly fronts: readonly number[];
  readonly back: number;
}

export interface Layout {
  /** The hostname that clients use, as in a URL. */
  readonly host: string;
  /** The only address to listen on, for a trial in which the nodes share this machine. */
  readonly bind: string | undefined;
  /** Not always, because HAProxy and nginx would not start on a host without IPv6. */
  readonly listensOnIpv6: boolean;
  readonly nodes: readonly string[];
  readonly acme: Route;
  /** CRLs and OCSP over plain HTTP. */
  readonly plain: Route | undefined;
  /** Its TLS is always passed through, because renewals use client certificates. */
  readonly est: Route | undefined;
  /** Which side holds the certificate that clients see. */
  readonly tls: 'nodes' | 'balancer' | 'none';
  readonly requiresClientCertificate: boolean;
  readonly acceptsProxyProtocol: boolean;
}

const FALLBACK =
  '# Used while no node is ready, for example in an HSM outage, so that CRLs stay available.';
/** It only reads a status. Clients verify the node's certificate themselves. */
const TLS_CHECK = 'check check-ssl verify none';
const HOST = /^(?:\w[\w.-]*|[0-9a-f]*:[0-9a-f:.]+)$/i;

/** `nodes` are host names or IP addresses. Throws an OperatorError if they cannot be balanced. */
export function layoutOf(config: Config, nodes: readonly string[]): Layout {
  const base = new URL(config.baseUrl);
  const invalid = [...nodes, base.hostname.replace(/^\[|\]$/g, '')].find((n) => !HOST.test(n));
  if (invalid !== undefined) {
    throw new OperatorError(
      `"${printable(invalid)}" is not a hostname or IP address without a port`,
    );
  }
  const isLocal = nodes.every(isLoopback);
  const listener = reachable('listen_addr', config.listenAddr, isLocal);
  const acme = { fronts: [portOf(base)], back: listener.port };
  const plain = plainRoute(config, acme);
  return {
    host: base.hostname,
    bind: isLocal ? '127.0.0.1' : undefined,
    listensOnIpv6:
      !isLocal && [listener.host, base.hostname, ...nodes].some((host) => host.includes(':')),
    nodes,
    acme,
    plain,
    est: estRoute(config, isLocal, [...acme.fronts, ...(plain?.fronts ?? [])]),
    tls: config.tls.enabled ? 'nodes' : base.protocol === 'https:' ? 'balancer' : 'none',
    requiresClientCertificate: config.tls.clientAuth?.required === true,
    acceptsProxyProtocol: config.server.proxyProtocol,
  };
}

export function haproxy(layout: Layout): string {
  const { host, acme, plain, est, tls } = layout;
  const binds = (port: number) => [
    `bind ${layout.bind ?? ''}:${port}`,
    ...(layout.listensOnIpv6 ? [`bind :::${port} v6only`] : []),
  ];
  const proxy = (name: string, { fronts, back }: Route, lines: string[], options: string) => {
    const servers = layout.nodes.map(
      (node, at) => `server node${at + 1} ${listenText(node, back)} ${options}`,
    );
    const fallback = [
      ...indent([`use_backend ${name}_fallback if { nbsrv(${name}) eq 0 }`]),
      '',
      FALLBACK,
      `backend ${name}_fallback`,
      ...indent([...lines, `option httpchk GET ${CRL_HEALTH}`, ...servers]),
    ];
    return [
      '',
      `listen ${name}`,
      ...indent([
        ...fronts.flatMap(binds).map((bind) => bind + (name === 'acme' ? certificate : '')),
        ...lines,
        ...servers,
      ]),
      ...(name === 'est' ? [] : fallback),
    ];
  };
  const sendProxy = layout.acceptsProxyProtocol ? ' send-proxy-v2' : '';
  const certificate = tls === 'balancer' ? ` ssl crt /etc/haproxy/${fileName(host)}.pem` : '';
  const http = ['mode http', 'option forwardfor'];
  return textOf([
    `# HAProxy configuration for the Akamu cluster at ${host}.`,
    ...(tls === 'nodes' ? ['# TLS is passed through: each node has its own certificate.'] : []),
    ...(tls === 'balancer'
      ? ['# The file after "crt" must hold your certificate and its key.']
      : []),
    ...clientAddressAdvice(layout, tls === 'nodes' || est !== undefined),
    '',
    'defaults',
    ...indent([
      'mode tcp',
      'balance roundrobin',
      'timeout connect 3s',
      'timeout client 90s',
      'timeout server 90s',
      '# If a node fails between two health checks, connect to another.',
      'retries 3',
      'option redispatch 1',
      '# /readyz returns 503 while a node cannot serve clients.',
      'option httpchk GET /readyz',
      '# Drop a node within 3 s, well before the shutdown delay of a stopping node ends.',
      'default-server inter 2s fastinter 500ms fall 2 rise 2',
      '# If the name of a node does not resolve, run without it until the next reload.',
      'default-server init-addr libc,none',
    ]),
    ...proxy(
      'acme',
      acme,
      tls === 'nodes' ? [] : http,
      tls === 'nodes' ? haproxyCheck(layout) + sendProxy : 'check',
    ),
    ...(plain ? proxy('crl', plain, http, 'check') : []),
    ...(est ? proxy('est', est, [], TLS_CHECK + sendProxy) : []),
  ]);
}

function haproxyCheck({ plain, requiresClientCertificate }: Layout): string {
  if (!requiresClientCertificate) return TLS_CHECK;
  if (plain !== undefined) return `check port ${plain.back}`;
  throw new OperatorError({
    problem: 'the ACME listener requires a client certificate, which health checks lack',
    fix: 'set ca_listen_addr on every node',
  });
}

export function nginx(layout: Layout): string {
  const { host, acme, plain, est, tls } = layout;
  const listens = (port: number) => [
    `listen ${layout.bind ? `${layout.bind}:` : ''}${port}`,
    ...(layout.listensOnIpv6 ? [`listen [::]:${port}`] : []),
  ];
  const upstream = (name: string, port: number) => {
    const servers = (options: string) =>
      layout.nodes.map((node) => `server ${listenText(node, port)} ${options};`);
    return block(`upstream akamu_${name}`, [
      ...servers('max_fails=1 fail_timeout=10s'),
      '# If all have failed, keep trying: a node that cannot issue may still serve other requests.',
      ...servers('max_fails=0 backup'),
    ]);
  };
  const proxy = (name: string, { fronts, back }: Route, isTls: boolean) => [
    ...upstream(name, back),
    ...block('server', [
      ...fronts.flatMap(listens).map((listen) => `${listen}${isTls ? ' ssl' : ''};`),
      ...(isTls ? [`ssl_certificate /etc/nginx/${fileName(host)}.pem;`] : []),
      ...(isTls ? [`ssl_certificate_key /etc/nginx/${fileName(host)}-key.pem;`] : []),
      ...block('location /', [
        `proxy_pass http://akamu_${name};`,
        'proxy_set_header Host $http_host;',
        'proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;',
        'proxy_connect_timeout 3s;',
        'proxy_next_upstream error timeout http_503;',
      ]),
    ]),
  ];
  const passThrough = (name: string, { fronts, back }: Route) => [
    ...upstream(name, back),
    ...block('server', [
      ...fronts.flatMap(listens).map((listen) => `${listen};`),
      `proxy_pass akamu_${name};`,
      'proxy_connect_timeout 3s;',
      'proxy_next_upstream on;',
      ...(layout.acceptsProxyProtocol ? ['proxy_protocol on;'] : []),
    ]),
  ];
  const stream = [
    ...(tls === 'nodes' ? passThrough('acme', acme) : []),
    ...(est ? passThrough('est', est) : []),
  ];
  const http = [
    ...(tls === 'nodes' ? [] : proxy('acme', acme, tls === 'balancer')),
    ...(plain ? proxy('crl', plain, false) : []),
  ];
  const streamModule = [
    '# TLS is passed through, so nginx avoids a running node that is not ready only if that node',
    '# has [server] listen_only_when_ready = true.',
    '# This needs the stream module (Debian: libnginx-mod-stream, RHEL: nginx-mod-stream).',
    'include /etc/nginx/modules-enabled/*.conf;',
    'include /usr/share/nginx/modules/*.conf;',
  ];
  return textOf([
    `# nginx.conf for the Akamu cluster at ${host}.`,
    '# Open-source nginx has only passive health checks: it skips a node for 10 s after a failure.',
    ...clientAddressAdvice(layout, stream.length > 0),
    ...(stream.length > 0 ? streamModule : []),
    '',
    'worker_processes auto;',
    'worker_rlimit_nofile 20000;',
    ...block('events', ['# Each client takes two.', 'worker_connections 16384;']),
    ...(stream.length > 0 ? ['', ...block('stream', stream)] : []),
    ...(http.length > 0 ? ['', ...block('http', http)] : []),
  ]);
}

export function caddy(layout: Layout): string {
  const { host, acme, plain, tls } = layout;
  if (layout.requiresClientCertificate) {
    throw new OperatorError({
      problem: 'Caddy terminates TLS, so client certificates would not reach the nodes',
      fix: 'use haproxy or nginx',
    });
  }
  // A site has no hostname, because Caddy answers requests for any other name with an empty 200.
  const site = (scheme: string, { fronts, back }: Route, lines: string[], transport: string[]) => {
    const proxy = (health: string, retries: string) =>
      block(`reverse_proxy ${layout.nodes.map((node) => listenText(node, back)).join(' ')}`, [
        'lb_policy round_robin',
        retries,
        `health_uri ${health}`,
        'health_interval 2s',
        'health_timeout 2s',
        ...block('transport http', ['dial_timeout 3s', ...transport]),
      ]);
    return [
      '',
      ...block(fronts.map((port) => `${scheme}://:${port}`).join(', '), [
        ...(layout.bind ? [`bind ${layout.bind}`] : []),
        ...lines,
        ...proxy('/readyz', `lb_retries ${layout.nodes.length}`),
        FALLBACK,
        ...block('handle_errors', proxy(CRL_HEALTH, 'lb_try_duration 10s')),
      ]),
    ];
  };
  const name = `/etc/caddy/${fileName(host)}`;
  const verify = [
    `tls_server_name ${host.replace(/^\[|\]$/g, '')}`,
    'tls_trusted_ca_certs /etc/caddy/akamu-root.pem',
  ];
  return textOf([
    `# Caddyfile for the Akamu cluster at ${host}.`,
    ...(tls === 'none' ? [] : ['# Caddy terminates TLS: provide the two files after "tls".']),
    ...(tls === 'nodes'
      ? ['# Save /ca/roots as /etc/caddy/akamu-root.pem, and again when the roots change.']
      : []),
    ...clientAddressAdvice(layout, false),
    ...(layout.est
      ? ['# EST is left out: it needs TLS passed through. For devices, use haproxy or nginx.']
      : []),
    '{',
    '  auto_https disable_redirects',
    '}',
    ...(tls === 'none'
      ? site('http', acme, [], [])
      : site('https', acme, [`tls ${name}.pem ${name}-key.pem`], tls === 'nodes' ? verify : [])),
    ...(plain ? site('http', plain, [], []) : []),
  ]).replace(/^(?: {2})+/gm, (spaces) => '\t'.repeat(spaces.length / 2));
}

function clientAddressAdvice({ acceptsProxyProtocol }: Layout, isPassthrough: boolean): string[] {
  if (acceptsProxyProtocol) return [];
  const trust =
    "# To record clients' addresses, every node needs this balancer in [server] trusted_proxies";
  if (!isPassthrough) return [`${trust}.`];
  return [
    trust,
    '# and proxy_protocol = true. Then generate this file again, and it will send the PROXY protocol.',
  ];
}

function reachable(setting: string, address: string, isLocal: boolean) {
  const listener = parseListenAddress(address);
  if (listener?.kind === 'tcp' && (isLocal || !isLoopback(listener.host))) return listener;
  const port = listener?.kind === 'tcp' ? listener.port : 8443;
  throw new OperatorError({
    problem: `a load balancer on another host cannot reach ${address}`,
    fix: `set ${setting} to an address such as "0.0.0.0:${port}" on every node`,
  });
}

/** The balancer serves EST on the same port as the nodes. `taken`: its other ports. */
function estRoute({ estListenAddr }: Config, isLocal: boolean, taken: readonly number[]) {
  if (estListenAddr === undefined) return undefined;
  const { port } = reachable('est_listen_addr', estListenAddr, isLocal);
  if (!taken.includes(port)) return { fronts: [port], back: port };
  throw new OperatorError({
    problem: `the load balancer needs port ${port} for ACME or CRLs, and cannot use it for EST`,
    fix: 'use another port in est_listen_addr on every node',
  });
}

/** The balancer serves CRLs and OCSP on every port that certificates point to. */
function plainRoute(config: Config, acme: Route): Route | undefined {
  const listener = parseListenAddress(config.caListenAddr ?? '');
  if (listener?.kind !== 'tcp') return undefined;
  const urls = config.ca.flatMap((ca) => [...Object.values(caAddresses(config, ca)), ca.ocspUrl]);
  const ports = urls.flatMap((url) => (url?.startsWith('http:') ? portOf(new URL(url)) : []));
  const fronts = [...new Set(ports)].filter((port) => !acme.fronts.includes(port));
  return fronts.length === 0 ? undefined : { fronts, back: listener.port };
}

function fileName(host: string): string {
  return host.replace(/[^\w.-]/g, '_');
}

function block(head: string, lines: readonly string[]): string[] {
  return [`${head} {`, ...indent(lines), '}'];
}

function indent(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function textOf(lines: readonly string[]): string {
  return `${lines.join('\n')}\n`;
}
