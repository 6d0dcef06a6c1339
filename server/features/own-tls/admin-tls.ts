// TLS on the admin listener, for remote operators. The CA issues this server a certificate for all
// of its names and addresses. Invariant: the certificate is issued on first use, and if TLS cannot
// use this CA's certificates, everything else keeps working.

import type { Server, ServerOptions } from 'node:https';
import { hostname } from 'node:os';
import { createServer, type Server as TlsServer } from 'node:tls';
import { hostIn } from '../../../core/features/acme/issuance/ca-powers.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { constraintViolation } from '../../../core/lib/names/name-constraints.ts';
import { parseListenAddress } from '../../../io/address.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { describeError } from '../../../io/operator-error.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import { thisMachine } from '../../host/machine.ts';
import { HTTP_LIMITS } from '../../http/server.ts';
import { ListenerTls, type Withdrawn } from '../../http/tls.ts';
import { hostOf } from '../ca/addresses.ts';
import { NO_RESUMPTION } from '../ca/distrust.ts';
import type { OwnCertificate } from './own-certificate.ts';
import { identitySource } from './server-identity.ts';

export interface AdminTlsOptions {
  readonly config: Config;
  /** Names and addresses of this host. */
  readonly hosts: readonly string[];
  /** Another name by which browsers reach the listener. A reload can change it. */
  readonly consoleHost?: () => string | undefined;
  readonly issuing: () => CertificateAuthority;
  readonly issued: (own: OwnCertificate) => void;
  readonly isWithdrawn?: Withdrawn;
  readonly isClockWrong?: () => boolean;
  readonly log: Log;
}

const RETRY_MS = 60_000;

export class AdminTls {
  readonly #options: AdminTlsOptions;
  #tls: ListenerTls | undefined;
  #server: TlsServer | undefined;
  #failedMs = Number.NEGATIVE_INFINITY;
  #error = '';
  /** The console's host in the current certificate. */
  #consoleHost: string | undefined;

  constructor(options: AdminTlsOptions) {
    this.#options = options;
  }

  /** Only a connection causes a retry, so a failure to open counts only until that is allowed. */
  get failures(): readonly Failure[] {
    if (performance.now() - this.#failedMs <= RETRY_MS) {
      const fix = "fix the error shown; until then, run commands on the node's host";
      return [{ action: 'serve HTTPS on the admin listener', reason: this.#error, fix }];
    }
    return (this.#tls?.failures ?? []).map((failure) => {
      return { ...failure, action: `${failure.action} of the admin listener` };
    });
  }

  /** The server for TLS connections; undefined while there is no certificate. */
  readonly server = (): TlsServer | undefined => {
    const consoleHost = this.#options.consoleHost?.();
    if (consoleHost !== this.#consoleHost) {
      this.close();
      this.#server = undefined;
      this.#consoleHost = consoleHost;
    }
    if (this.#server === undefined && performance.now() - this.#failedMs > RETRY_MS) {
      try {
        this.#server = this.#open();
      } catch (error) {
        this.#failedMs = performance.now();
        const reason = describeError(error);
        this.#error = reason;
        this.#options.log.error('tls', 'HTTPS is unavailable on the admin listener', { reason });
      }
    }
    return this.#server;
  };

  close(): void {
    this.#tls?.close();
  }

  #open(): TlsServer {
    const { config, hosts, issuing, issued, isWithdrawn, isClockWrong, log } = this.#options;
    const names = this.#consoleHost === undefined ? hosts : [...hosts, this.#consoleHost];
    const urls = names.map(urlOf).filter((url) => isCertifiable(url, issuing()));
    if (this.#consoleHost !== undefined && !urls.includes(urlOf(this.#consoleHost))) {
      log.warn('tls', "the CA's name constraints do not allow the host of console_url", {
        host: this.#consoleHost,
        fix: 'use another host, or terminate TLS in a reverse proxy',
      });
    }
    const [baseUrl = config.baseUrl, ...formerBaseUrls] = [...new Set(urls)];
    const tls = { ...config.tls, certFile: undefined, keyFile: undefined };
    const own = { ...config, baseUrl, formerBaseUrls, tls };
    const clients = (): ServerOptions => {
      const { chainPem, rootPem = '', alternate } = issuing();
      // Browsers offer only client certificates that chain to these, and don't prompt otherwise.
      return {
        ...NO_RESUMPTION,
        requestCert: true,
        rejectUnauthorized: false,
        ca: chainPem + rootPem + (alternate?.rootPem ?? ''),
      };
    };
    const source = identitySource(own, issuing, issued, isClockWrong);
    this.#tls = new ListenerTls(own, source, log, clients, isWithdrawn);
    // By default, a client that connects and sends nothing stays for two minutes.
    const handshakeTimeout = HTTP_LIMITS.handshakeMs;
    const server = createServer({ ...this.#tls.options, handshakeTimeout });
    this.#tls.keep(server as Server);
    return server;
  }
}

/** The names and addresses at which operators can reach this machine. */
export function adminHosts({ baseUrl, gossip, admin }: Config): readonly string[] {
  const address = parseListenAddress(admin.listenAddr);
  const urls = [baseUrl, ...(gossip?.advertiseUrl === undefined ? [] : [gossip.advertiseUrl])];
  const names = [...urls.map((url) => new URL(url).hostname), hostname().toLowerCase()];
  const listening = address?.kind === 'tcp' ? [address.host] : [];
  return [...names, ...listening, ...thisMachine().addresses, '127.0.0.1', '::1'];
}

/** As in the core's `Policy`. */
export function ownHosts(config: Config): readonly Identifier[] {
  const urls = [config.formerBaseUrls, config.oidc?.consoleUrl ?? [], config.gossip?.peers ?? []];
  const hosts = [...adminHosts(config), ...urls.flat().map((url) => new URL(url).hostname)];
  return hosts.flatMap((host) => hostIn(host) ?? []);
}

function urlOf(host: string): string {
  return `https://${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}`;
}

/** A host can have invalid names, and one name outside the constraints voids the certificate. */
function isCertifiable(url: string, { limits }: CertificateAuthority): boolean {
  try {
    const host = hostOf(url);
    return host.value !== '' && constraintViolation(limits.names, host) === undefined;
  } catch {
    return false;
  }
}
