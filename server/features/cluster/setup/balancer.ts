// Load balancer configurations for a cluster: HAProxy, nginx and Caddy.
// Invariant: a balancer passes TLS through wherever it can, so that it needs no certificate. Only
// validated host names and numbers are written into a configuration.

import { isLoopback, listenText, parseListenAddress } from '../../../../io/address.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';
import { caAddresses } from '../../ca/addresses.ts';

/** A port of the balancer, and the port of the nodes that it forwards to. */
interface Route {
  readonly front: number;
  readonly back: number;
}

export interface Layout {
  /** The hostname that clients use, as in a URL. */
  readonly host: string;
  /** The only address to listen on, for a trial in which the nodes share this machine. */
  readonly bind: string | undefined;
  readonly nodes: readonly string[];
  readonly acme: Route;
  /** CRLs and OCSP over plain HTTP. */
  readonly plain: Route | undefined;
  /** Which side holds the certificate that clients see. */
  readonly tls: 'nodes' | 'balancer' | 'none';
  readonly requiresClientCertificate: boolean;
}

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
  const listener = parseListenAddress(config.listenAddr);
  if (listener?.kind !== 'tcp' || (isLoopback(listener.host) && !isLocal)) {
    throw new OperatorError(
      `a load balancer on another host cannot reach ${config.listenAddr}; set listen_addr to an ` +
        'address such as "0.0.0.0:8443" on every node',
    );
  }
  const acme = { front: portOf(base), back: listener.port };
  return {
    host: base.hostname,
    bind: isLocal ? '127.0.0.1' : undefined,
    nodes,
    acme,
    plain: plainRoute(config, acme),
    tls: config.tls.enabled ? 'nodes' : base.protocol === 'https:' ? 'balancer' : 'none',
    requiresClientCertificate: config.tls.clientAuth?.required === true,
  };
}

export function haproxy(layout: Layout): string {
  const { host, acme, plain, tls } = layout;
  const proxy = (name: string, { front, back }: Route, lines: string[], options: string) => [
    '',
    `listen ${name}`,
    ...indent([
      `bind ${layout.bind ?? ''}:${front}${name === 'acme' ? certificate : ''}`,
      ...lines,
      ...layout.nodes.map(
        (node, at) => `server node${at + 1} ${listenText(node, back)} ${options}`,
      ),
    ]),
  ];
  const certificate = tls === 'balancer' ? ` ssl crt /etc/haproxy/${fileName(host)}.pem` : '';
  const http = ['mode http', 'option forwardfor'];
  return textOf([
    `# HAProxy configuration for the Akamu cluster at ${host}.`,
    ...(tls === 'nodes' ? ['# TLS is passed through: each node has its own certificate.'] : []),
    ...(tls === 'balancer'
      ? ['# The file after "crt" must hold your certificate and its key.']
      : []),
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
    ]),
    ...proxy('acme', acme, tls === 'nodes' ? [] : http, haproxyCheck(layout)),
    ...(plain ? proxy('crl', plain, http, 'check') : []),
  ]);
}

function haproxyCheck({ tls, plain, requiresClientCertificate }: Layout): string {
  if (tls !== 'nodes') return 'check';
  // The check only reads a status. Clients verify the node's certificate themselves.
  if (!requiresClientCertificate) return 'check check-ssl verify none';
  if (plain !== undefined) return `check port ${plain.back}`;
  throw new OperatorError(
    'the ACME listener requires a client certificate, which health checks lack; set ' +
      'ca_listen_addr on every node',
  );
}

export function nginx(layout: Layout): string {
  const { host, acme, plain, tls } = layout;
  const listen = (port: number) => `listen ${layout.bind ? `${layout.bind}:` : ''}${port}`;
  const upstream = (name: string, port: number) => {
    const servers = layout.nodes.map((node) => {
      return `server ${listenText(node, port)} max_fails=1 fail_timeout=10s;`;
    });
    return block(`upstream akamu_${name}`, servers);
  };
  const proxy = (name: string, { front, back }: Route, isTls: boolean) => [
    ...upstream(name, back),
    ...block('server', [
      `${listen(front)}${isTls ? ' ssl' : ''};`,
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
  const stream = [
    ...upstream('acme', acme.back),
    ...block('server', [
      `${listen(acme.front)};`,
      'proxy_pass akamu_acme;',
      'proxy_connect_timeout 3s;',
      'proxy_next_upstream on;',
    ]),
  ];
  const http = [
    ...(tls === 'nodes' ? [] : proxy('acme', acme, tls === 'balancer')),
    ...(plain ? proxy('crl', plain, false) : []),
  ];
  const passthrough = [
    '# TLS is passed through, so nginx cannot see that a running node is not ready.',
    '# This needs the stream module (Debian: libnginx-mod-stream, RHEL: nginx-mod-stream).',
    'include /etc/nginx/modules-enabled/*.conf;',
    'include /usr/share/nginx/modules/*.conf;',
  ];
  return textOf([
    `# nginx.conf for the Akamu cluster at ${host}.`,
    '# Open-source nginx has only passive health checks: it skips a node for 10 s after a failure.',
    ...(tls === 'nodes' ? passthrough : []),
    '',
    'events {}',
    ...(tls === 'nodes' ? ['', ...block('stream', stream)] : []),
    ...(http.length > 0 ? ['', ...block('http', http)] : []),
  ]);
}

export function caddy(layout: Layout): string {
  const { host, acme, plain, tls } = layout;
  if (layout.requiresClientCertificate) {
    throw new OperatorError(
      'Caddy terminates TLS, so client certificates would not reach the nodes; use haproxy or nginx',
    );
  }
  const site = (scheme: string, { front, back }: Route, lines: string[], transport: string[]) => [
    '',
    ...block(`${scheme}://${host}:${front}`, [
      ...(layout.bind ? [`bind ${layout.bind}`] : []),
      ...lines,
      ...block(`reverse_proxy ${layout.nodes.map((node) => listenText(node, back)).join(' ')}`, [
        'lb_policy round_robin',
        'lb_try_duration 10s',
        'health_uri /readyz',
        'health_interval 2s',
        'health_timeout 2s',
        ...block('transport http', ['dial_timeout 3s', ...transport]),
      ]),
    ]),
  ];
  const name = `/etc/caddy/${fileName(host)}`;
  const verify = [
    `tls_server_name ${host.replace(/^\[|\]$/g, '')}`,
    'tls_trusted_ca_certs /etc/caddy/akamu-root.pem',
  ];
  return textOf([
    `# Caddyfile for the Akamu cluster at ${host}.`,
    ...(tls === 'none' ? [] : ['# Caddy terminates TLS: provide the two files after "tls".']),
    ...(tls === 'nodes' ? ["# Copy a node's root.pem to /etc/caddy/akamu-root.pem."] : []),
    '{',
    '  auto_https disable_redirects',
    '}',
    ...(tls === 'none'
      ? site('http', acme, [], [])
      : site('https', acme, [`tls ${name}.pem ${name}-key.pem`], tls === 'nodes' ? verify : [])),
    ...(plain ? site('http', plain, [], []) : []),
  ]).replace(/^(?: {2})+/gm, (spaces) => '\t'.repeat(spaces.length / 2));
}

/** The balancer serves CRLs on the port that certificates point to. */
function plainRoute(config: Config, acme: Route): Route | undefined {
  const listener = parseListenAddress(config.caListenAddr ?? '');
  if (listener?.kind !== 'tcp') return undefined;
  const ca = config.ca.find(({ isDefault }) => isDefault)!;
  const urls = [caAddresses(config, ca).crlUrl, ca.ocspUrl];
  const url = urls.find((each) => each?.startsWith('http:'));
  const front = url === undefined ? listener.port : portOf(new URL(url));
  return front === acme.front ? undefined : { front, back: listener.port };
}

function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80));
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
