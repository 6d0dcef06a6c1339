// Maps the CRL URL in a certificate to the route that would answer it, by the configuration alone.
// Invariant: a URL that another server may answer, such as a proxy's, is not ours to judge.

import { parseListenAddress } from '../../../io/address.ts';
import type { Config } from '../../config/config.ts';

/** `unserved`: it is a CRL URL on our host, but the configuration no longer serves its port. */
export type Destination = { readonly path: string } | 'unserved' | 'foreign';

/** What precedes the path of one of our CRLs, and that path. */
const CRL_URL = /^(.+)(\/ca\/(?:[^/]+\/)?(?:crl|root\.crl))$/;

export function destinationOf(text: string, config: Config): Destination {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return 'foreign';
  const url = new URL(text);
  const bases = basesOf(config);
  if (bases.every((base) => new URL(base).hostname !== url.hostname)) return 'foreign';
  const [, base = '', path] = CRL_URL.exec(url.origin + url.pathname) ?? [];
  if (path !== undefined && bases.includes(base)) return { path };
  if (listensOn(config, url)) return { path: path ?? url.pathname };
  if (path === undefined || base !== url.origin) return 'foreign';
  // Each node of a cluster has its own listeners, and another one may have that port.
  return config.gossip === undefined ? 'unserved' : { path };
}

/** The URLs under which the configuration says that `/ca/` is served. */
function basesOf({ baseUrl, formerBaseUrls, ca }: Config): readonly string[] {
  const ofCrls = ca.flatMap(({ crlUrl = '' }) => CRL_URL.exec(crlUrl)?.[1] ?? []);
  return [baseUrl, ...formerBaseUrls, ...ofCrls].map((base) => {
    return new URL(base).href.replace(/\/$/, '');
  });
}

function listensOn({ listenAddr, caListenAddr = '' }: Config, { port, protocol }: URL): boolean {
  const wanted = Number(port || (protocol === 'https:' ? 443 : 80));
  return [listenAddr, caListenAddr]
    .map((text) => parseListenAddress(text))
    .some((address) => address?.kind === 'tcp' && address.port === wanted);
}
