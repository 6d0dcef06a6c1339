// The trust store for outgoing TLS connections, and the type through which clients receive it.
// Never here: which CAs and client certificate a running node adds (server/features/own-tls/outbound-tls.ts).

import { readFileSync } from 'node:fs';
import {
  type ConnectionOptions,
  createSecureContext,
  rootCertificates,
  type SecureContext,
} from 'node:tls';
import { orUndefined } from '../../core/lib/errors.ts';
import { systemRoots } from './system-roots.ts';

/** The trusted CAs and the client certificate for one connection. */
export type ClientTlsOptions = Pick<ConnectionOptions, 'secureContext' | 'checkServerIdentity'>;

/** Call it for each new connection. It may wait for revocations to load, but never fails. */
export type ClientTls = () => ClientTlsOptions | Promise<ClientTlsOptions>;

/** Trusts the host's CAs, and presents no certificate. */
export const hostTls: ClientTls = () => ({ secureContext: trustingContext('') });

/** Trusts the host's CAs and `ownCas` (PEM). `identity` is the client certificate and its key. */
export function trustingContext(
  ownCas: string,
  identity?: { readonly cert: string; readonly key: string },
): SecureContext {
  return createSecureContext({ ca: [ownCas, ...hostTrust()], ...identity });
}

/**
 * The system trust store, and what Node.js trusts unless it is given a list of CAs: its bundled
 * roots and NODE_EXTRA_CA_CERTS. The store may hold only private CAs, as with SSL_CERT_FILE or a
 * macOS keychain, and webhooks to public services must still work.
 */
export function hostTrust(): readonly string[] {
  const extraFile = process.env['NODE_EXTRA_CA_CERTS'];
  const extra = extraFile && orUndefined(() => readFileSync(extraFile, 'utf8'));
  return [orUndefined(systemRoots) ?? '', rootCertificates.join('\n'), extra ?? ''];
}
