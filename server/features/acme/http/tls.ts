// TLS on the ACME listener, with the operator's certificate files or a certificate that this CA
// issues to itself. Either is checked every minute and reloaded without a restart. Invariant: the
// listener keeps its last good certificate until there is a better one, and warns if clients will
// reject the current one.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { ServerOptions, Server as TlsServer } from 'node:https';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import type { Log, LogFields } from '../../../../io/log.ts';
import { accountOf, OperatorError } from '../../../../io/operator-error.ts';
import { readCertificates, readPrivateKey } from '../../../../io/pki/credentials.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import type { Config, TlsConfig } from '../../../config/setting/config.ts';
import type { CertificateAuthority } from '../../ca/authority/ca.ts';
import {
  issueToServer,
  type OwnCertificate,
  placeholderIdentity,
  type TlsIdentity,
} from '../../ca/own-certificate.ts';

/**
 * Returns an identity if there is a newer one than last time, and throws if that one is unusable.
 * `isWithdrawn`: the previous one was revoked or recalled.
 */
export type IdentitySource = (nowMs: number, isWithdrawn?: boolean) => TlsIdentity | undefined;
/** Whether the certificate with this serial number was revoked or recalled. */
export type Withdrawn = (serial: string) => Promise<boolean>;

const CHECK_MS = 60_000;
/** With less than this fraction of its lifetime left, a certificate is long overdue. */
const NEGLECTED = 0.1;

/** The configured identity source. `issuing` returns the default CA or its latest successor. */
export function identitySource(
  { tls, baseUrl, formerBaseUrls, ca }: Config,
  issuing: () => CertificateAuthority,
  issued: (own: OwnCertificate) => void = () => {},
): IdentitySource {
  const { certFile, keyFile } = tls;
  if (certFile !== undefined && keyFile !== undefined) return fromFiles(certFile, keyFile);
  const { validityDays } = ca.find(({ isDefault }) => isDefault)!;
  return fromCa([baseUrl, ...formerBaseUrls], issuing, validityDays, issued);
}

/** Manages a listener's TLS settings and certificate for as long as it runs. */
export class ListenerTls {
  readonly #config: Pick<Config, 'tls' | 'baseUrl'>;
  readonly #source: IdentitySource;
  readonly #log: Log;
  readonly #trust: () => ServerOptions;
  readonly #isWithdrawn: Withdrawn;
  #more: ServerOptions;
  /** Messages already logged about the current certificate, so that they are not repeated. */
  readonly #said = new Set<string>();
  #identity: TlsIdentity;
  #server: TlsServer | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Throws if there is no initial certificate. `trust`: options for client authentication. */
  constructor(
    config: Pick<Config, 'tls' | 'baseUrl'>,
    source: IdentitySource,
    log: Log,
    trust: () => ServerOptions = () => ({}),
    isWithdrawn: Withdrawn = async () => false,
  ) {
    this.#isWithdrawn = isWithdrawn;
    this.#config = config;
    this.#trust = trust;
    this.#more = trust();
    this.#source = source;
    this.#log = log;
    this.#identity = source(Date.now())!;
    this.#judge(Date.now());
  }

  get options(): ServerOptions {
    return { ...this.#identity, ...versions(this.#config.tls), ...this.#more };
  }

  /** Keeps this server's certificate up to date until `close`. */
  keep(server: TlsServer): void {
    this.#server = server;
    this.#timer = setInterval(() => void this.look(), CHECK_MS).unref();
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
    const isTrustNew = this.#trustAnew();
    try {
      const next = this.#source(nowMs, isWithdrawn);
      if (next === undefined && isTrustNew) this.#server?.setSecureContext(this.options);
      if (next !== undefined) {
        this.#identity = next;
        // A new context inherits nothing, so all options are passed again.
        this.#server?.setSecureContext(this.options);
        this.#said.clear();
        this.#log.info('tls', 'renewed the server certificate', {
          ends: new X509Certificate(next.cert).validTo,
        });
      }
    } catch (error) {
      const reason = accountOf(error);
      this.#say('error', 'cannot renew the server certificate', { reason });
    }
    this.#judge(nowMs);
  }

  /** Reloads the client CA certificates, and returns whether they changed. */
  #trustAnew(): boolean {
    try {
      const before = this.#more.ca;
      this.#more = this.#trust();
      return this.#more.ca !== before;
    } catch (error) {
      const reason = accountOf(error);
      this.#say('error', 'cannot read the client CA certificates', { reason });
      return false;
    }
  }

  #judge(nowMs: number): void {
    const { baseUrl, tls } = this.#config;
    const file = tls.certFile;
    const certificate = new X509Certificate(this.#identity.cert);
    for (const [fault, fields] of faultsOf(certificate, baseUrl, nowMs)) {
      this.#say('warn', `the server certificate ${fault}`, { file, ...fields });
    }
  }

  #say(level: 'error' | 'warn', message: string, fields: LogFields): void {
    const text = JSON.stringify([message, fields]);
    if (this.#said.has(text)) return;
    this.#said.add(text);
    this.#log[level]('tls', message, fields);
  }
}

/** Why clients would reject the certificate in these files. Throws if TLS cannot load it. */
export function listenerDoubts(
  certFile: string,
  keyFile: string,
  baseUrl: string,
  nowMs: number,
): readonly { readonly message: string; readonly fix: string }[] {
  const { cert } = fromFiles(certFile, keyFile)(nowMs)!;
  return faultsOf(new X509Certificate(cert), baseUrl, nowMs).map(([fault, fields]) => {
    const details = Object.entries(fields).map(([name, value]) => `${name} ${value}`);
    const message = `the server certificate ${fault} (${details.join(', ')})`;
    return { message, fix: 'replace the certificate, or correct base_url if that is wrong' };
  });
}

/** Yields the operator's certificate files whenever their contents change. */
export function fromFiles(certFile: string, keyFile: string, section = 'tls'): IdentitySource {
  let seen = '';
  return () => {
    const identity = { cert: readCertificates(certFile), key: readPrivateKey(keyFile) };
    // Rejected files are not retried until one of them changes.
    const content = identity.cert + identity.key;
    if (content === seen) return undefined;
    seen = content;
    const files = `[${section}] cert_file ${certFile} and key_file ${keyFile}`;
    return usable(inOrder(identity), files, 'use a certificate and its matching key');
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

/**
 * Yields certificates from this CA. Issues a new one after two thirds of the lifetime, after the
 * clock was set back, after a revocation or recall, and when the CA's chain changes.
 */
function fromCa(
  baseUrls: readonly string[],
  issuing: () => CertificateAuthority,
  validityDays: number,
  issued: (own: OwnCertificate) => void,
): IdentitySource {
  let [beginsMs, renewAtMs] = [0, 0];
  let chainPem: string | undefined;
  return (nowMs, isWithdrawn = false) => {
    const authority = issuing();
    const isCurrent = chainPem === authority.chainPem && beginsMs <= nowMs && nowMs < renewAtMs;
    if (isCurrent && !isWithdrawn) return undefined;
    if (authority.revocation !== undefined || authority.expiresMs <= nowMs) {
      const isStarting = chainPem === undefined;
      chainPem ??= authority.chainPem;
      return isStarting ? placeholderIdentity(nowMs) : undefined;
    }
    const identity = usable(
      issueToServer(baseUrls, authority, validityDays, nowMs, issued),
      `a server certificate signed by ${authority.keyType}`,
      'set a certificate from another CA in [tls], or terminate TLS at a proxy',
    );
    const { validFrom, validTo } = new X509Certificate(identity.cert);
    const endsMs = Date.parse(validTo);
    beginsMs = Date.parse(validFrom);
    chainPem = authority.chainPem;
    // If it expires with the CA, renewing would not extend it.
    renewAtMs = endsMs < authority.expiresMs ? beginsMs + ((endsMs - beginsMs) * 2) / 3 : endsMs;
    return identity;
  };
}

/** Returns the identity, or throws if TLS cannot load it. */
function usable(identity: TlsIdentity, what: string, fix: string): TlsIdentity {
  try {
    createSecureContext(identity);
  } catch (error) {
    throw new OperatorError(`${what} cannot be used (${(error as Error).message}); ${fix}`);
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

/** Why clients reject a certificate, or soon will. */
function faultsOf(
  certificate: X509Certificate,
  baseUrl: string,
  nowMs: number,
): readonly (readonly [message: string, fields: LogFields])[] {
  const { validFrom, validTo, subjectAltName } = certificate;
  const [beginsMs, endsMs] = [Date.parse(validFrom), Date.parse(validTo)];
  const host = new URL(baseUrl).hostname.replace(/^\[|\]$/g, '');
  // Clients only check SANs (RFC 9525 §6.3).
  const isForHost = isIP(host)
    ? certificate.checkIP(host)
    : certificate.checkHost(host, { subject: 'never' });
  const faults: (readonly [string, LogFields])[] = [];
  if (!isForHost)
    faults.push(['does not match the host in base_url', { host, names: subjectAltName }]);
  if (nowMs < beginsMs) faults.push(['is not valid yet', { begins: validFrom }]);
  if (nowMs >= endsMs) faults.push(['has expired', { ended: validTo }]);
  else if (endsMs - nowMs < (endsMs - beginsMs) * NEGLECTED)
    faults.push(['expires soon', { ends: validTo }]);
  return faults;
}
