// Maps a URL in a certificate to the route that would answer it, by the configuration alone.
// Invariant: a URL that another server may answer, such as a proxy's, is not ours to judge.

import { parseListenAddress } from '../../../io/address.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import type { Config } from '../../config/config.ts';
import { isBalanced, isBehindProxy, portOf } from '../../config/node/checks.ts';
import { withoutBasePath } from '../acme/http/base-path.ts';

/** `unserved`: it is one of our URLs, but the configuration no longer serves its port or scheme. */
export type Destination = { readonly path: string } | 'unserved' | 'foreign';

/** What precedes the path of one of our CRLs, CA certificates or OCSP responder, and that path. */
const CA_URL =
  /^(.+)(\/ca\/(?:ocsp\/?|(?:[^/]+\/)?(?:crl|root\.crl|(?:issuer|parent|root)\.cer)))$/;

export function destinationOf(text: string, config: Config): Destination {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return 'foreign';
  const url = new URL(text);
  const bases = basesOf(config);
  if (bases.every((base) => new URL(base).hostname !== url.hostname)) return 'foreign';
  const protocol = listenerProtocol(config, url);
  if (protocol !== undefined && isDirect(config, url)) {
    if (protocol !== url.protocol) return 'unserved';
    return { path: withoutBasePath(config, url.pathname) };
  }
  const [, base = '', path] = CA_URL.exec(url.origin + url.pathname) ?? [];
  if (path !== undefined && (bases.includes(base) || isForwardedOcsp(config, url))) return { path };
  if (protocol !== undefined) return { path: path ?? url.pathname };
  if (path === undefined || base !== url.origin) return 'foreign';
  // Each node of a cluster has its own listeners, and another one may have that port.
  return isBalanced(config) ? { path } : 'unserved';
}

/** The URLs under which the configuration says that `/ca/` is served. */
function basesOf({ baseUrl, formerBaseUrls, ca }: Config): readonly string[] {
  const ofCrls = ca.flatMap(({ crlUrl = '' }) => CA_URL.exec(crlUrl)?.[1] ?? []);
  return [baseUrl, ...formerBaseUrls, ...ofCrls].map((base) => {
    return new URL(base).href.replace(/\/$/, '');
  });
}

/**
 * Whether a proxy may forward this `ocsp_url`, though it forwards no CRL. Beside a node that clients
 * reach directly, only a web server on a default port is likely to.
 */
function isForwardedOcsp(config: Config, url: URL): boolean {
  const isConfigured = config.ca.some(
    ({ ocspUrl }) => ocspUrl && new URL(ocspUrl).href === url.href,
  );
  return isConfigured && (url.port === '' || !isDirect(config, url));
}

/** Whether clients reach the URL's host with no proxy in between, as far as the settings show. */
function isDirect(config: Config, { hostname }: URL): boolean {
  const base = new URL(config.baseUrl);
  if (isBalanced(config) || isBehindProxy(config) || hostname !== base.hostname) return false;
  const { listenAddr, caListenAddr = '', server } = config;
  if (server.trustedProxies.length > 0) return false;
  // A proxy on this host can have the same port on another address.
  if (!isLoopbackHost(hostname) && [listenAddr, caListenAddr].some(isLoopback)) return false;
  return hasPortOf(listenAddr, base);
}

function isLoopback(listenAddr: string): boolean {
  const address = parseListenAddress(listenAddr);
  return address?.kind === 'tcp' && isLoopbackHost(address.host);
}

/** The protocol of this node's listener on the URL's port, if it has one. */
function listenerProtocol({ listenAddr, caListenAddr = '', tls }: Config, url: URL) {
  if (hasPortOf(caListenAddr, url)) return 'http:';
  if (hasPortOf(listenAddr, url)) return tls.enabled ? 'https:' : 'http:';
  return undefined;
}

function hasPortOf(listenAddr: string, url: URL): boolean {
  const address = parseListenAddress(listenAddr);
  return address?.kind === 'tcp' && address.port === portOf(url);
}
