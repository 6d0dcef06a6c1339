// The CRL and issuer URLs that go into certificates (RFC 5280 §4.2.1.13, §4.2.2.1). They use plain
// HTTP, because a client would need them to verify our TLS. Invariant: a URL goes into a
// certificate only if the configuration says that it is served. Never here: the resources
// themselves (core/features/ca/paths.ts).

import { caUrl } from '../../../core/features/ca/paths.ts';
import { type Identifier, readDnsName, readIpAddress } from '../../../core/lib/names/identifier.ts';
import { parseListenAddress } from '../../../io/address.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { CaAddresses } from '../../ca/config.ts';
import type { Config } from '../../config/config.ts';
import { servesTls } from '../../config/node/client-listeners.ts';
import type { CaConfig } from './settings/cas.ts';

/** The URLs for a CA's certificates. `crl_url` takes precedence over `ca_listen_addr`. */
export function caAddresses(config: Config, { id, crlUrl }: CaConfig): CaAddresses {
  const base = baseOf(crlUrl) ?? listenerOf(config);
  if (base === undefined) return crlUrl === undefined ? {} : { crlUrl };
  return {
    crlUrl: crlUrl ?? caUrl(base, 'crl-of', id),
    issuerUrl: caUrl(base, 'issuer-of', id),
    rootCrlUrl: caUrl(base, 'root-crl-of', id),
    rootUrl: caUrl(base, 'root-der-of', id),
  };
}

/** The URLs for a successor of that CA (after a re-key). Only Akamu serves them. */
export function successorAddresses(config: Config, { crlUrl }: CaConfig, id: string): CaAddresses {
  const base = baseOf(crlUrl) ?? listenerOf(config);
  if (base === undefined) return {};
  return {
    crlUrl: caUrl(base, 'crl-of', id),
    issuerUrl: caUrl(base, 'issuer-of', id),
    rootCrlUrl: caUrl(base, 'root-crl-of', id),
    parentUrl: caUrl(base, 'parent-of', id),
  };
}

/** A server that serves `/ca/crl` also serves the rest of `/ca/`. */
function baseOf(crlUrl: string | undefined): string | undefined {
  return /^(http:\/\/.+)\/ca\/(?:[^/]+\/)?crl$/.exec(crlUrl ?? '')?.[1];
}

function listenerOf({ caListenAddr, baseUrl }: Config): string | undefined {
  const address = parseListenAddress(caListenAddr ?? '');
  if (address?.kind !== 'tcp' || address.port === 0) return undefined;
  const port = address.port === 80 ? '' : `:${address.port}`;
  return `http://${new URL(baseUrl).hostname}${port}`;
}

/** `base_url`, if this CA issues the server's own certificate. */
export function certifiedUrl(config: Config, id: string): string | undefined {
  const { tls, ca, baseUrl } = config;
  const isDefault = ca.some((each) => each.id === id && each.isDefault);
  return isDefault && servesTls(config) && tls.certFile === undefined ? baseUrl : undefined;
}

/** The name that a listener at this URL needs a certificate for. */
export function hostOf(baseUrl: string): Identifier {
  const host = new URL(baseUrl).hostname.replace(/^\[|\]$/g, '');
  const ip = readIpAddress(host);
  if (ip.ok) return ip.value;
  const dns = readDnsName(host);
  if (dns.ok) return dns.value;
  throw new OperatorError(`the host in base_url is not a valid certificate name: ${dns.reason}`);
}
