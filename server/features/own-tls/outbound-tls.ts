// The one TLS policy for outgoing connections. They trust the host's CAs and this node's own,
// and present a client certificate where configured.
// Invariant: a client certificate that cannot be loaded or renewed is reported, and the last good one
// stays in use. Never here: validation, which trusts no CA (server/features/acme/validate/connect.ts).

import { X509Certificate } from 'node:crypto';
import {
  checkServerIdentity,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { describeError } from '../../../io/operator-error.ts';
import { type ClientTls, trustingContext } from '../../../io/pki/client-tls.ts';
import { tlsDistrust, tlsTrust } from '../../../io/pki/trust-anchors.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import {
  fromFiles,
  type IdentitySource,
  RENEWAL_FIX,
  type TlsIdentity,
  type Withdrawn,
} from '../../http/tls.ts';
import {
  isOwnLeaf,
  isRevokedBy,
  presentedChain,
  revokedChainError,
  revokedIssuers,
} from '../ca/distrust.ts';
import type { OwnCertificate } from './own-certificate.ts';
import { identitySource } from './server-identity.ts';
import type { Destination } from './settings.ts';

export type TlsFor = (destination: Destination) => ClientTls;

declare module '../../node/jobs.ts' {
  interface JobContext {
    readonly tlsFor: TlsFor;
  }
}

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly tlsFor: TlsFor;
  }
}

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly tlsFor: TlsFor;
  }
}

/** The serial numbers that this node's CAs have revoked. */
export interface Revocations {
  /** Brings the list up to date and drops expired entries. It also resolves if that fails. */
  load(): Promise<void>;
  /** Starts `load`, unless the list was never needed. */
  refresh(): void;
  /** The issuers that have revoked a serial number. Undefined while the list is incomplete. */
  issuersOf(serial: string): readonly string[] | undefined;
}

export interface OutboundOptions {
  readonly config: Config;
  readonly authorities: ReadonlyMap<string, OpenedCa>;
  /** The CA that issues the node's own client certificate. */
  readonly issuing: () => CertificateAuthority;
  readonly issued: (own: OwnCertificate) => void;
  readonly isRevoked: Withdrawn;
  readonly isClockWrong?: () => boolean;
  readonly revocations: Revocations;
  readonly log: Log;
}

/** How often the client certificate is checked, and a failed renewal or load is retried. */
const CHECK_MS = 60_000;
const RENEW = "renew the server's certificate";

export class OutboundTls {
  readonly #options: OutboundOptions;
  readonly #source: IdentitySource;
  /** Built on first use, because parsing a trust store takes tens of milliseconds. */
  readonly #contexts = new Map<Destination, SecureContext>();
  readonly #timer: NodeJS.Timeout;
  #identity: TlsIdentity | undefined;
  #revoked: TlsIdentity | undefined;
  #failedMs = 0;
  #failure: Failure | undefined;

  /** Throws an OperatorError if the configured certificate files are unusable. */
  constructor(options: OutboundOptions) {
    const { config, issuing, issued, isClockWrong } = options;
    const { certFile, keyFile } = config.outbound;
    this.#options = options;
    if (certFile !== undefined && keyFile !== undefined) {
      this.#source = fromFiles(certFile, keyFile, 'outbound');
      this.#identity = this.#source(Date.now());
    } else {
      const tls = { ...config.tls, certFile: undefined, keyFile: undefined };
      this.#source = identitySource({ ...config, tls }, issuing, issued, isClockWrong);
    }
    this.#timer = setInterval(() => {
      options.revocations.refresh();
      // A connection can outlast its certificate, which would then be reported as not renewed.
      if (this.#identity || this.#failure) this.#currentIdentity();
    }, CHECK_MS).unref();
  }

  get failures(): readonly Failure[] {
    return this.#failure ? [this.#failure] : [];
  }

  to(destination: Destination): ClientTls {
    const isPresented = this.#options.config.outbound.clientCertFor.includes(destination);
    // Gossip authenticates peers by itself, and must bring them the key that replaces a revoked one.
    const isPeer = destination === 'peers';
    return async () => {
      if (!isPeer) await this.#options.revocations.load();
      const identity = isPresented ? this.#currentIdentity() : undefined;
      const cas = isPeer ? [] : [...this.#options.authorities.values()];
      const secureContext =
        this.#contexts.get(destination) ??
        trustingContext(tlsDistrust(revokedIssuers(cas)) + this.#ownTrust(), identity);
      this.#contexts.set(destination, secureContext);
      if (isPeer) return { secureContext };
      return {
        secureContext,
        checkServerIdentity: (host, leaf) =>
          checkServerIdentity(host, leaf) ?? checkChain(leaf, cas) ?? this.#checkLeaf(leaf, cas),
      };
    };
  }

  /** Makes new connections reread the system trust store and the node's CAs. */
  reload(): void {
    this.#contexts.clear();
    this.#failedMs = 0;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #checkLeaf({ raw }: PeerCertificate, cas: readonly OpenedCa[]): Error | undefined {
    const leaf = new X509Certificate(raw);
    // The list says nothing about other CAs, so an alert to their servers must not depend on it.
    if (!isOwnLeaf(leaf, cas)) return undefined;
    const serial = leaf.serialNumber.toLowerCase();
    const issuers = this.#options.revocations.issuersOf(serial);
    if (issuers === undefined) {
      return new ExplainedError({
        problem: 'cannot check the certificate for revocation',
        fix: "check this node's database",
      });
    }
    if (!isRevokedBy(issuers, leaf, cas)) return undefined;
    return new ExplainedError({ problem: `certificate ${serial} was revoked`, fix: RENEW });
  }

  /** The root of each CA, or its intermediate if this node does not have the root. */
  #ownTrust(): string {
    const { config, authorities } = this.#options;
    const cas = config.ca.flatMap(({ id }) => authorities.get(id) ?? []);
    const issuers = cas.flatMap(withSuccessors);
    return tlsTrust(issuers.map((ca) => new X509Certificate(ca.rootPem ?? ca.chainPem)));
  }

  /** The node's own certificate is issued on first use, so a node that needs none has none. */
  #currentIdentity(): TlsIdentity | undefined {
    const nowMs = Date.now();
    if (Math.abs(nowMs - this.#failedMs) < CHECK_MS) return this.#identity;
    try {
      const next = this.#source(nowMs, this.#revoked === this.#identity);
      this.#failure = undefined;
      if (next === undefined) this.#checkRevocation();
      else {
        this.#contexts.clear();
        this.#identity = next;
      }
    } catch (error) {
      this.#failedMs = nowMs;
      const reason = describeError(error);
      const action = 'renew the client certificate';
      if (reason !== this.#failure?.reason)
        this.#options.log.error('tls', `cannot ${action}`, { reason });
      this.#failure = { action, reason, fix: RENEWAL_FIX };
    }
    return this.#identity;
  }

  /** Runs in the background, so the connection after this one gets the replacement. */
  #checkRevocation(): void {
    const identity = this.#identity;
    if (identity === undefined) return;
    const serial = new X509Certificate(identity.cert).serialNumber.toLowerCase();
    this.#options.isRevoked(serial).then(
      (isRevoked) => {
        if (isRevoked) this.#revoked = identity;
      },
      // Database outages are reported elsewhere.
      () => {},
    );
  }
}

/** Finds what the trust store cannot list: other certificates for a revoked key, and other CAs. */
function checkChain(leaf: PeerCertificate, cas: readonly OpenedCa[]): Error | undefined {
  const chain = presentedChain(leaf as DetailedPeerCertificate).map(
    ({ raw }) => new X509Certificate(raw),
  );
  const problem = revokedChainError(chain, cas);
  return problem === undefined ? undefined : new ExplainedError({ problem, fix: RENEW });
}
