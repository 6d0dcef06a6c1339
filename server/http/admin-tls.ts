// TLS of the admin listener, for operators on other hosts: a certificate that the CA issues to this
// server for all names and addresses by which it can be called.
// Invariant: it is issued when somebody first wants it, and a CA whose certificates TLS cannot use
// takes nothing from the rest.

import type { Server, ServerOptions } from 'node:https';
import { createServer, type Server as TlsServer } from 'node:tls';
import type { Config } from '../../io/config/index.ts';
import type { Log } from '../../io/log.ts';
import { accountOf } from '../../io/operator-error.ts';
import type { CertificateAuthority } from '../ca/ca.ts';
import { hostOf, type OwnCertificate } from '../node/own-certificate.ts';
import { HTTP_LIMITS } from './http.ts';
import { identitySource, ListenerTls, type Withdrawn } from './tls.ts';

export interface AdminTlsOptions {
  readonly config: Config;
  /** Names and addresses of this host. */
  readonly hosts: readonly string[];
  readonly issuing: () => CertificateAuthority;
  readonly issued: (own: OwnCertificate) => void;
  readonly isWithdrawn?: Withdrawn;
  readonly log: Log;
}

const RETRY_MS = 60_000;

export class AdminTls {
  readonly #options: AdminTlsOptions;
  #tls: ListenerTls | undefined;
  #server: TlsServer | undefined;
  #failedMs = Number.NEGATIVE_INFINITY;

  constructor(options: AdminTlsOptions) {
    this.#options = options;
  }

  /** What takes TLS connections; undefined while there is no certificate. */
  readonly server = (): TlsServer | undefined => {
    if (this.#server === undefined && performance.now() - this.#failedMs > RETRY_MS) {
      try {
        this.#server = this.#open();
      } catch (error) {
        this.#failedMs = performance.now();
        const reason = accountOf(error);
        this.#options.log.error('tls', 'HTTPS is unavailable on the admin listener', { reason });
      }
    }
    return this.#server;
  };

  close(): void {
    this.#tls?.close();
  }

  #open(): TlsServer {
    const { config, hosts, issuing, issued, isWithdrawn, log } = this.#options;
    const urls = hosts.map(urlOf).filter(isCertifiable);
    const [baseUrl = config.baseUrl, ...formerBaseUrls] = [...new Set(urls)];
    const tls = { ...config.tls, certFile: undefined, keyFile: undefined };
    const own = { ...config, baseUrl, formerBaseUrls, tls };
    const clients = (): ServerOptions => {
      const { chainPem, rootPem = '' } = issuing();
      // Browsers offer only client certificates below one of these, and else ask nobody for one.
      return { requestCert: true, rejectUnauthorized: false, ca: chainPem + rootPem };
    };
    const source = identitySource(own, issuing, issued);
    this.#tls = new ListenerTls(own, source, log, clients, isWithdrawn);
    // Whoever connects and says nothing would stay for two minutes.
    const handshakeTimeout = HTTP_LIMITS.handshakeMs;
    const server = createServer({ ...this.#tls.options, handshakeTimeout });
    this.#tls.keep(server as Server);
    return server;
  }
}

function urlOf(host: string): string {
  return `https://${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}`;
}

/** A machine can have names that no certificate may. */
function isCertifiable(url: string): boolean {
  try {
    return hostOf(url).value !== '';
  } catch {
    return false;
  }
}
