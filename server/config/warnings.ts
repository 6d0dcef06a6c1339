// Warnings about settings that are valid but look inconsistent. They are not errors, because
// something that Akamu cannot see, such as a reverse proxy, may make them correct.
// Invariant: the built-in defaults produce no warning, and neither does a setting that the file
// omits. Never here: hard constraints (relations.ts).

import { caUrl } from '../../core/features/ca/paths.ts';
import { parseNetwork } from '../../core/lib/names/ip-network.ts';
import { trimEnd } from '../../core/lib/text.ts';
import { parseListenAddress } from '../../io/address.ts';
import { adds } from '../../io/http/address-policy.ts';
import { isLoopbackHost } from '../../io/own-addresses.ts';
import { quote } from '../../io/printable.ts';
import { nameWarnings } from './ca-names.ts';
import type { ConfigError } from './error.ts';
import type { LoadedConfig } from './load.ts';
import { logWarnings } from './log-settings.ts';
import { withoutSettings } from './openings.ts';
import { Places } from './places.ts';
import { openCaWarnings, profileWarnings } from './profile-relations.ts';
import type { CaConfig, Config } from './setting/config.ts';
import type { Violation } from './violation.ts';

const WARNINGS: readonly ((config: Config) => readonly Violation[])[] = [
  wayToServer,
  revocationLists,
  ocspResponders,
  networks,
  nameWarnings,
  notices,
  mailAddresses,
  logWarnings,
  profileWarnings,
  openCaWarnings,
  startLimit,
];

/** The warnings in file order. Reads the CA certificates that exist. */
export function warningsOf(loaded: LoadedConfig): readonly ConfigError[] {
  const emptied = withoutSettings(loaded);
  if (emptied !== undefined) return [emptied];
  const { config, file, text, ignored } = loaded;
  const places = new Places(text, file ?? 'the built-in defaults');
  const found = WARNINGS.flatMap((warning) => warning(config));
  const written = found.filter(({ paths }) => paths.some((path) => places.has(path)));
  return places.errorsOf([...ignored, ...written.map((each) => places.faultOf(each))]);
}

function wayToServer(config: Config): readonly Violation[] {
  const listener = parseListenAddress(config.listenAddr);
  if (listener?.kind !== 'tcp' || isBehindProxy(config)) return [];
  const url = new URL(config.baseUrl);
  const { hostname, protocol } = url;
  const paths = [['listen_addr'], ['base_url']];
  const isForAll = !isLoopbackHost(hostname);
  if (isForAll && isLoopbackHost(listener.host)) {
    const message = `base_url points to ${quote(hostname)}, but listen_addr accepts only local connections`;
    const fix = `set listen_addr = "0.0.0.0:${portOf(url)}", unless a local proxy forwards to it`;
    return [{ paths, message, fix }];
  }
  if (!isForAll && !isLoopbackHost(listener.host)) {
    const message = `base_url points to ${quote(hostname)}, which clients on other hosts cannot reach`;
    const fix = "use this server's hostname in base_url";
    return [{ paths: [['base_url'], ['listen_addr']], message, fix }];
  }
  if (listener.port === 0 || listener.port === portOf(url) || isBalanced(config)) return [];
  const message = `base_url uses port ${portOf(url)}, but listen_addr uses port ${listener.port}`;
  const host = `${protocol}//${hostname}:${listener.port}`;
  const fix = `set base_url = "${host}", unless you use a proxy or port forwarding`;
  return [{ paths: [['base_url'], ['listen_addr']], message, fix }];
}

/** Checks CRL URLs on this host. A URL on another host may be a mirror. */
function revocationLists(config: Config): readonly Violation[] {
  const base = new URL(config.baseUrl);
  return config.ca.flatMap((ca, index) => {
    if (ca.crlUrl === undefined) return [];
    const url = new URL(ca.crlUrl);
    if (url.hostname !== base.hostname) return [];
    const complaint = crlComplaint(config, ca, url);
    return complaint
      ? [{ paths: [['ca', index, 'crl_url'], ['ca_listen_addr']], ...complaint }]
      : [];
  });
}

function crlComplaint(
  config: Config,
  { id, isDefault }: CaConfig,
  url: URL,
): Pick<Violation, 'message' | 'fix'> | undefined {
  const own = caUrl('', 'crl-of', id);
  const followsDefault = url.pathname.endsWith(caUrl('', 'crl', id));
  if (url.pathname.endsWith(own) || (followsDefault && isDefault)) {
    return portComplaint(config, 'crl_url', url);
  }
  const message = `this CA's CRL is not served at ${quote(url.pathname)}`;
  const fix = `set crl_url = "${url.origin}${own}"`;
  if (!followsDefault) return { message, fix };
  const issued = 'if unexpired certificates have the old URL, keep this CA as the default';
  return { message: `${message}, which follows the default CA`, fix: `${fix}; ${issued}` };
}

/** Warns if a URL names this host but a port that this node does not serve. */
function portComplaint(
  config: Config,
  setting: 'crl_url' | 'ocsp_url',
  url: URL,
): Pick<Violation, 'message' | 'fix'> | undefined {
  const plain = config.caListenAddr && parseListenAddress(config.caListenAddr);
  const port = portOf(url);
  if (isBehindProxy(config) || url.origin === new URL(config.baseUrl).origin) return undefined;
  if (
    plain &&
    (isBalanced(config) ||
      plain.kind === 'unix' ||
      (url.protocol === 'http:' && plain.port === port))
  ) {
    return undefined;
  }
  const message =
    `${setting} uses port ${port}, but this node does not serve ` +
    `${url.protocol.slice(0, -1)} on that port`;
  const set = plain
    ? `set ${setting} = "http://${url.hostname}:${plain.port}${url.pathname}"`
    : `set ca_listen_addr = "0.0.0.0:${port}" at the top of the file`;
  return { message, fix: `${set}, unless you use a proxy or port forwarding` };
}

/** Checks OCSP URLs on this host. A URL on another host may be an external responder. */
function ocspResponders(config: Config): readonly Violation[] {
  return config.ca.flatMap(({ id, ocspUrl }, index) => {
    if (ocspUrl === undefined) return [];
    const url = new URL(ocspUrl);
    if (url.hostname !== new URL(config.baseUrl).hostname) return [];
    const path = caUrl('', 'ocsp', id);
    const wrongPath = {
      message: `OCSP is not served at ${quote(url.pathname)}`,
      fix: `set ocsp_url = "${url.origin}${path}"`,
    };
    const isHere = trimEnd(url.pathname, '/').endsWith(path);
    const complaint = isHere ? portComplaint(config, 'ocsp_url', url) : wrongPath;
    return complaint
      ? [{ paths: [['ca', index, 'ocsp_url'], ['ca_listen_addr']], ...complaint }]
      : [];
  });
}

function notices({ notices: { smtpUrl, mailTo } }: Config): readonly Violation[] {
  if (smtpUrl === undefined || mailTo.length > 0) return [];
  const paths = [['notices', 'smtp_url']];
  return [
    {
      paths,
      message: 'smtp_url is set, but there are no recipients',
      fix: 'set mail_to = ["ops@example.com"]',
    },
  ];
}

function mailAddresses({ emailChallenge }: Config): readonly Violation[] {
  const { domains, fromAddress } = emailChallenge;
  if (fromAddress === undefined || domains.length > 0) return [];
  const paths = [
    ['email_challenge', 'from_address'],
    ['email_challenge', 'domains'],
  ];
  const message = 'from_address is set, but no email domains are allowed';
  return [{ paths, message, fix: 'set domains = ["example.com"] in [email_challenge]' }];
}

function networks({ server }: Config): readonly Violation[] {
  const { validationNetworks, httpValidationAllowPrivateIps } = server;
  const list = ['server', 'validation_networks'];
  const all = ['server', 'http_validation_allow_private_ips'];
  if (httpValidationAllowPrivateIps && validationNetworks.length > 0) {
    const message = 'all private addresses are allowed, so validation_networks has no effect';
    const fix = 'remove http_validation_allow_private_ips';
    return [{ paths: [all, list], message, fix }];
  }
  return validationNetworks.flatMap((text, index) =>
    adds(parseNetwork(text)!)
      ? []
      : [
          {
            paths: [[...list, index]],
            message: `${quote(text)} has no effect: it contains no private addresses`,
            fix: 'remove it: public addresses are always allowed, and IPv4 networks must be in IPv4 notation',
          },
        ],
  );
}

function startLimit({ debug }: Config): readonly Violation[] {
  if (!debug.unlimitedStarts) return [];
  const message = 'unlimited_starts is on, so a crash loop can stop replication in the cluster';
  const fix = 'remove it once the node has started, unless this is a test cluster';
  return [{ paths: [['debug', 'unlimited_starts']], message, fix }];
}

/** If a proxy terminates TLS, it decides which URLs reach which listener. */
function isBehindProxy({ listenAddr, baseUrl, tls }: Config): boolean {
  const isSocket = parseListenAddress(listenAddr)?.kind === 'unix';
  return isSocket || (!tls.enabled && baseUrl.startsWith('https:'));
}

/** Clients reach a cluster through a load balancer, whose ports need not be those of the nodes. */
function isBalanced({ gossip }: Config): boolean {
  return gossip !== undefined;
}

function portOf({ port, protocol }: URL): number {
  return port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port);
}
