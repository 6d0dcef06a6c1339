// A listener's TLS certificate, which is checked every minute and replaced without a restart.
// Invariant: the listener keeps its last good certificate until there is a better one, and warns if
// clients will reject the current one.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { ServerOptions, Server as TlsServer } from 'node:https';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import type { Failure } from '../../io/failure.ts';
import type { Log, LogFields } from '../../io/log.ts';
import { describeError, OperatorError } from '../../io/operator-error.ts';
import { readCertificates, readPrivateKey } from '../../io/pki/credentials.ts';
import { fromPem, toPem } from '../../io/pki/pem.ts';
import { OID } from '../../io/pki/x509/oids.ts';
import type { Config } from '../config/config.ts';
import type { FileWarning } from '../config/file-settings.ts';
import type { TlsConfig } from '../config/node/settings.ts';

/** A certificate chain and its key, in PEM. */
export interface TlsIdentity {
  readonly cert: string;
  readonly key: string;
}

/**
 * Returns an identity if there is a newer one than last time, and throws if that one is unusable.
 * `isWithdrawn`: the previous one was revoked or recalled.
 */
export type IdentitySource = (nowMs: number, isWithdrawn?: boolean) => TlsIdentity | undefined;
/** Whether the certificate with this serial number was revoked or recalled. */
export type Withdrawn = (serial: string) => Promise<boolean>;

type OwnUrls = Pick<Config, 'baseUrl' | 'formerBaseUrls'>;

export const RENEWAL_FIX = 'fix the error shown; the node retries every minute';

type Warning = readonly [text: string, fields: LogFields, effect?: { blocksClients: boolean }];
/** Node.js offers only the first by default, and fails the handshake of `curl --http1.0`. */
const ALPN = { ALPNProtocols: ['http/1.1', 'http/1.0'] };
const CHECK_MS = 60_000;
/** How often connections cause a check while a certificate in the chain has expired. */
const EXPIRED_CHECK_MS = 1_000;
/** With less than this fraction of its lifetime left, a certificate is long overdue. */
const OVERDUE_FRACTION = 0.1;

/** Manages a listener's TLS settings and certificate for as long as it runs. */
export class ListenerTls {
  readonly #config: OwnUrls & Pick<Config, 'tls'>;
  readonly #source: IdentitySource;
  readonly #log: Log;
  readonly #trust: () => ServerOptions;
  readonly #isWithdrawn: Withdrawn;
  #clientAuth: ServerOptions;
  /** Messages already logged about the current certificate, so that they are not repeated. */
  readonly #logged = new Set<string>();
  /** Those of the last refresh. */
  #failures: Failure[] = [];
  #identity: TlsIdentity;
  #expiresMs: number;
  #server: TlsServer | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The wall-clock time at which the source was last asked. */
  #refreshedMs = Date.now();

  /** Throws if there is no initial certificate. `trust`: options for client authentication. */
  constructor(
    config: OwnUrls & Pick<Config, 'tls'>,
    source: IdentitySource,
    log: Log,
    trust: () => ServerOptions = () => ({}),
    isWithdrawn: Withdrawn = async () => false,
  ) {
    this.#isWithdrawn = isWithdrawn;
    this.#config = config;
    this.#trust = trust;
    this.#clientAuth = trust();
    this.#source = source;
    this.#log = log;
    this.#identity = source(Date.now())!;
    this.#expiresMs = identityExpiry(this.#identity);
    this.#warnIfRejectable(Date.now());
  }

  /** The certificate in use, in PEM. */
  get certificate(): string {
    return this.#identity.cert;
  }

  get failures(): readonly Failure[] {
    return this.#failures;
  }

  get options(): ServerOptions {
    return { ...ALPN, ...this.#identity, ...versions(this.#config.tls), ...this.#clientAuth };
  }

  /** Keeps this server's certificate up to date until `close`. */
  keep(server: TlsServer): void {
    this.#server = server;
    this.#timer = setInterval(() => void this.look(), CHECK_MS).unref();
    // After an expiry or a step of the clock, clients cannot wait for the timer.
    server.prependListener('connection', () => {
      const limitMs = Date.now() < this.#expiresMs ? 2 * CHECK_MS : EXPIRED_CHECK_MS;
      if (Math.abs(Date.now() - this.#refreshedMs) > limitMs) this.refresh();
    });
    // A client's chain with a bad signature leaves an error in OpenSSL's queue, which would reset a
    // TLS 1.2 connection at the next read. This call clears the queue.
    if (this.#clientAuth.requestCert) {
      server.prependListener('secureConnection', (socket) => socket.getPeerCertificate());
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Checks whether the current certificate was revoked or recalled, then calls `refresh`. */
  async look(): Promise<void> {
    const { serialNumber } = new X509Certificate(this.#identity.cert);
    // Database outages are reported elsewhere.
    const isWithdrawn = await this.#isWithdrawn(serialNumber.toLowerCase()).catch(() => false);
    this.refresh(Date.now(), isWithdrawn);
  }

  /** Switches to a new certificate if there is one. */
  refresh(nowMs: number = Date.now(), isWithdrawn: boolean = false): void {
    this.#refreshedMs = nowMs;
    this.#failures = [];
    const isTrustNew = this.#reloadTrust();
    try {
      const next = this.#source(nowMs, isWithdrawn);
      if (next === undefined && isTrustNew) this.#server?.setSecureContext(this.options);
      if (next !== undefined) {
        this.#identity = next;
        this.#expiresMs = identityExpiry(next);
        // A new context inherits nothing, so all options are passed again.
        this.#server?.setSecureContext(this.options);
        this.#logged.clear();
        this.#log.info('tls', 'renewed the server certificate', {
          ends: new X509Certificate(next.cert).validTo,
        });
      }
    } catch (error) {
      this.#fail('renew the server certificate', error);
    }
    this.#warnIfRejectable(nowMs);
  }

  /** Reloads the client CA certificates, and returns whether they changed. */
  #reloadTrust(): boolean {
    try {
      const before = this.#clientAuth.ca;
      this.#clientAuth = this.#trust();
      return this.#clientAuth.ca !== before;
    } catch (error) {
      this.#fail('read the client CA certificates', error);
      return false;
    }
  }

  #warnIfRejectable(nowMs: number): void {
    const file = this.#config.tls.certFile;
    const certificate = new X509Certificate(this.#identity.cert);
    for (const [warning, fields] of warningsFor(certificate, this.#config, nowMs)) {
      this.#logOnce('warn', `the server certificate ${warning}`, { file, ...fields });
    }
  }

  #fail(action: string, error: unknown): void {
    const reason = describeError(error);
    this.#failures.push({ action, reason, fix: RENEWAL_FIX });
    this.#logOnce('error', `cannot ${action}`, { reason });
  }

  #logOnce(level: 'error' | 'warn', message: string, fields: LogFields): void {
    const text = JSON.stringify([message, fields]);
    if (this.#logged.has(text)) return;
    this.#logged.add(text);
    this.#log[level]('tls', message, fields);
  }
}

/** Why clients would reject this PEM certificate, or soon will. */
export function certificateWarnings(
  cert: string,
  urls: OwnUrls,
  nowMs: number,
): readonly FileWarning[] {
  return warningsFor(new X509Certificate(cert), urls, nowMs).map(([warning, fields, effect]) => {
    const details = Object.entries(fields).map(([name, value]) => `${name} ${value ?? 'none'}`);
    return {
      message: `the server certificate ${warning} (${details.join(', ')})`,
      fix: `replace the certificate${'host' in fields ? ', or correct that URL' : ''}`,
      blocksClients: effect?.blocksClients ?? true,
    };
  });
}

/** Yields the operator's certificate files whenever they change. Throws while they are unusable. */
export function fromFiles(certFile: string, keyFile: string, section = 'tls'): IdentitySource {
  let seen = '';
  return () => {
    const identity = { cert: readCertificates(certFile), key: readPrivateKey(keyFile) };
    const content = identity.cert + identity.key;
    if (content === seen) return undefined;
    const files = `[${section}] cert_file ${certFile} and key_file ${keyFile}`;
    const usable = requireUsable(
      inOrder(identity),
      files,
      'use a certificate and its matching key',
    );
    seen = content;
    return usable;
  };
}

/** TLS expects the key's own certificate first, but some files have it last. */
function inOrder({ cert, key }: TlsIdentity): TlsIdentity {
  const privateKey = createPrivateKey(key);
  const all = fromPem(cert).map(({ label, der }) => toPem(label, der));
  const own = all.find((each) => {
    return each.includes(' CERTIFICATE-') && new X509Certificate(each).checkPrivateKey(privateKey);
  });
  return own === undefined
    ? { cert, key }
    : { cert: own + all.filter((each) => each !== own).join(''), key };
}

/** Returns the identity, or throws if TLS cannot load it. */
export function requireUsable(identity: TlsIdentity, what: string, fix: string): TlsIdentity {
  try {
    createSecureContext(identity);
  } catch (error) {
    throw new OperatorError({
      problem: `${what} cannot be used (${(error as Error).message})`,
      fix,
    });
  }
  return identity;
}

/** `setSecureContext` resets these unless they are passed again. */
function versions({ protocols }: TlsConfig): Pick<ServerOptions, 'minVersion' | 'maxVersion'> {
  return {
    minVersion: protocols.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
    maxVersion: protocols.includes('TLSv1.3') ? 'TLSv1.3' : 'TLSv1.2',
  };
}

function warningsFor(
  certificate: X509Certificate,
  { baseUrl, formerBaseUrls }: OwnUrls,
  nowMs: number,
): readonly Warning[] {
  const { validFrom, validTo, subjectAltName } = certificate;
  const beginsMs = Date.parse(validFrom);
  const endsMs = Date.parse(validTo);
  const warnings: Warning[] = [];
  for (const [index, url] of [baseUrl, ...formerBaseUrls].entries()) {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
    // Clients only check SANs (RFC 9525 §6.3).
    const isForHost = isIP(host)
      ? certificate.checkIP(host)
      : certificate.checkHost(host, { subject: 'never' });
    const setting = index === 0 ? 'base_url' : 'former_base_urls';
    if (!isForHost)
      warnings.push([`does not match the host in ${setting}`, { host, names: subjectAltName }]);
  }
  // Despite its name, `keyUsage` lists the extended key usages.
  if (certificate.keyUsage?.includes(OID.serverAuth) === false)
    warnings.push(['does not allow serverAuth', { eku: certificate.keyUsage.join(' ') }]);
  if (nowMs < beginsMs) warnings.push(['is not valid yet', { begins: validFrom }]);
  if (nowMs >= endsMs) warnings.push(['has expired', { ended: validTo }]);
  else if (endsMs - nowMs < (endsMs - beginsMs) * OVERDUE_FRACTION)
    warnings.push(['expires soon', { ends: validTo }, { blocksClients: false }]);
  return warnings;
}

function identityExpiry({ cert }: TlsIdentity): number {
  const chain = fromPem(cert).filter(({ label }) => label === 'CERTIFICATE');
  return Math.min(...chain.map(({ der }) => Date.parse(new X509Certificate(der).validTo)));
}
