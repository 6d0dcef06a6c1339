// Builds OCSP responses (RFC 6960). The core is asked for the status every time, so a revocation
// shows in the next response; signed responses are cached until their content changes. Times are
// rounded to fixed intervals, so all nodes return byte-identical responses. Invariant: anonymous
// clients can cause only bounded signing time, concurrent lookups and cache size.

import { hash } from 'node:crypto';
import { CA_PATHS } from '../../../core/features/ca/paths.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { toHex } from '../../../core/lib/bytes.ts';
import { CLOCK_GRACE_MS, parseTime } from '../../../core/lib/time.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import type { KeyAccess } from '../../../io/pki/signer/password.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import {
  CERT_ID_HASHES,
  type CertId,
  type CertIdHash,
  readOcspRequest,
} from '../../../io/pki/x509/ocsp-request.ts';
import {
  buildOcspResponse,
  type OcspFailure,
  type SingleResponse,
  type Standing,
} from '../../../io/pki/x509/ocsp-response.ts';
import type { PublicKey } from '../../../io/pki/x509/public-key.ts';
import { SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import { MAX_ANSWER_MS, type Responder, responderAt } from '../../ca/ocsp/responder.ts';
import { openRootAuthority, type RootAuthority } from '../../ca/ocsp/root-responder.ts';
import type { RequestHandler } from '../../node/engine.ts';
import type { Authorities } from '../ca/issuers.ts';

export interface OcspAnswer {
  readonly der: Uint8Array;
  /** For HTTP caching; undefined if the response is only valid for this request. */
  readonly fresh: Pick<SingleResponse, 'thisUpdateMs' | 'nextUpdateMs'> | undefined;
}

export interface OcspOptions {
  readonly authorities: Authorities;
  /** The lifetime of a CA's CRLs. Responses are valid for as long, up to a week. */
  readonly validityMs: (ca: string) => number;
  /** The path of a CA's root key, which may not exist. */
  readonly rootKeyFile: (ca: string) => string | undefined;
  readonly keyAccess?: (ca: string) => KeyAccess | undefined;
  readonly answer: RequestHandler;
  readonly nowMs: () => number;
}

/**
 * The signing time allowed per second, whatever the key type. Cacheable (`kept`) and single-use
 * (`once`) responses have separate budgets, so that the latter cannot starve the former.
 */
const SIGNING_MS = { kept: 125, once: 125 } as const;
/** The most that one signature is charged: on a busy machine, its time is mostly waiting. */
const MAX_SIGNING_MS = 12;
const MAX_CONCURRENT_LOOKUPS = 256;
/** Per request. Chain validators ask for one at a time; `openssl ocsp` can send several. */
const MAX_CERTIFICATES = 16;
const KEPT_BYTES = 16_777_216;
/** The lifetime of an `unknown` response. Short, as the certificate may be issued any moment. */
const UNKNOWN_MS = 60_000;

/** The issuer that answers for a certificate: its CA, or the root for a CA certificate. */
type RespondingIssuer = CertificateAuthority | RootAuthority;

export class OcspResponses {
  readonly #options: OcspOptions;
  /** The response cache, oldest first. */
  readonly #kept = new Map<string, OcspAnswer>();
  #bytes = 0;
  #lookups = 0;
  #second = 0;
  #signingMs = { kept: 0, once: 0 };
  readonly #responders = new WeakMap<RespondingIssuer, Responder>();
  /** Responders that are being certified, so that concurrent requests share one. */
  readonly #certifying = new Map<RespondingIssuer, Promise<Responder | undefined>>();
  readonly #roots = new WeakMap<OpenedCa, RootAuthority | undefined>();

  constructor(options: OcspOptions) {
    this.#options = options;
  }

  /** Answers a DER request, or says why not. */
  async answer(request: Uint8Array): Promise<OcspAnswer | OcspFailure> {
    const reading = readOcspRequest(request);
    if (!reading.ok) return 'malformedRequest';
    const { certIds, nonce, isUnderstood } = reading.value;
    // RFC 5019 §2.2.3: `unauthorized` covers any well-formed request that we cannot answer.
    if (!isUnderstood || certIds.length > MAX_CERTIFICATES) return 'unauthorized';
    const ca = this.#caOf(certIds[0]!);
    // One signature cannot cover two CAs.
    if (ca === undefined || certIds.some((id) => this.#caOf(id) !== ca)) return 'unauthorized';
    if (this.#lookups + certIds.length > MAX_CONCURRENT_LOOKUPS) return 'tryLater';
    this.#lookups += certIds.length;
    try {
      const found = await Promise.all(
        certIds.map(({ serial }) => {
          return 'standings' in ca ? ca.standings.get(serial)! : this.#lookUp(ca.id, serial);
        }),
      );
      const standings = found.filter((one) => one !== 'tryLater');
      if (standings.length < found.length) return 'tryLater';
      return await this.#signed(ca, certIds, standings, nonce);
    } catch (error) {
      if (error instanceof SignerUnavailable) return 'tryLater';
      throw error;
    } finally {
      this.#lookups -= certIds.length;
    }
  }

  async #signed(
    ca: RespondingIssuer,
    certIds: readonly CertId[],
    standings: readonly (Standing | 'unknown')[],
    nonce: Uint8Array | undefined,
  ): Promise<OcspAnswer | OcspFailure> {
    const nowMs = this.#options.nowMs();
    const validityMs = Math.min(this.#options.validityMs(ca.id), MAX_ANSWER_MS);
    const stepMs = validityMs / 2;
    const step = { startMs: Math.floor(nowMs / stepMs) * stepMs, validityMs };
    // thisUpdate doubles as the signing time, so it must not precede the signer's certificate.
    const { notBeforeMs, notAfterMs } = certificateOf(ca);
    const responses = certIds.map(({ der }, index): SingleResponse => {
      const { status, thisUpdateMs, nextUpdateMs } = stated(standings[index]!, step, nowMs);
      return {
        certId: der,
        status,
        thisUpdateMs: Math.max(thisUpdateMs, notBeforeMs),
        nextUpdateMs: Math.min(nextUpdateMs, notAfterMs),
      };
    });
    // No response outlasts the certificate or its issuer, so there is none once either has expired.
    if (responses.some(({ nextUpdateMs }) => nextUpdateMs <= nowMs)) return 'unauthorized';
    const isCommon = responses.length === 1 && standings[0] !== 'unknown';
    const [fresh] = isCommon ? responses : [];
    const key = fresh && keyOf(ca, fresh);
    const kept = key === undefined ? undefined : this.#kept.get(key);
    if (nonce === undefined && kept !== undefined) return kept;
    const responder = await this.#responderOf(ca, step.startMs);
    if (responder === undefined) return 'unauthorized';
    // Over budget, serve the cached response without the nonce (RFC 9654 §2.1 allows that).
    const share = nonce === undefined && fresh !== undefined ? 'kept' : 'once';
    if (!this.#maySign(share, nowMs)) return kept ?? 'tryLater';
    const startedMs = performance.now();
    const signing =
      share === 'kept'
        ? buildOcspResponse({ responses, producedAtMs: fresh!.thisUpdateMs }, responder)
        : buildOcspResponse(
            { responses, producedAtMs: nowMs, nonce },
            { ...responder, sign: responder.signOnce },
          );
    // A key in memory has signed by now, and waiting for a token costs no CPU time.
    this.#signingMs[share] += Math.min(performance.now() - startedMs, MAX_SIGNING_MS);
    const answer = { der: await signing, fresh: share === 'kept' ? fresh : undefined };
    if (share === 'kept') this.#keep(key!, answer);
    return answer;
  }

  #lookUp(ca: string, serial: string): Promise<Standing | 'unknown' | 'tryLater'> {
    const [, statusOf] = CA_PATHS['status-of'].split('*');
    const target = `/ca/${ca}${statusOf}${serial}`;
    const web = { method: 'GET', target, contentType: '', body: '' };
    return new Promise((resolve) => {
      this.#options.answer(web, (response) => resolve(standingIn(response)));
    });
  }

  #caOf(id: CertId): RespondingIssuer | undefined {
    const all = [...this.#options.authorities.values()];
    for (const first of all) {
      const found = withSuccessors(first).find((ca) => isNamed(ca, id));
      if (found !== undefined) return found;
    }
    // Several CAs may share a root.
    for (const ca of all) {
      const root = this.#rootOf(ca);
      if (root?.standings.has(id.serial) && isNamed(root, id)) return root;
    }
    return undefined;
  }

  #rootOf(ca: OpenedCa): RootAuthority | undefined {
    return this.#roots.getOrInsertComputed(ca, () => {
      const file = this.#options.rootKeyFile(ca.id);
      const access = this.#options.keyAccess?.(ca.id) ?? {};
      return file === undefined ? undefined : openRootAuthority(ca, file, access);
    });
  }

  async #responderOf(ca: RespondingIssuer, nowMs: number): Promise<Responder | undefined> {
    const known = this.#responders.get(ca);
    if (known !== undefined && nowMs < known.untilMs && nowMs >= known.sinceMs) return known;
    const certifying = this.#certifying.getOrInsertComputed(ca, () =>
      'standings' in ca ? ca.responderAt(nowMs) : responderAt(ca.issuer, ca.limits, nowMs),
    );
    const responder = await certifying.finally(() => this.#certifying.delete(ca));
    if (responder !== undefined) this.#responders.set(ca, responder);
    return responder;
  }

  #maySign(share: keyof typeof SIGNING_MS, nowMs: number): boolean {
    const second = Math.floor(nowMs / 1000);
    if (second !== this.#second) {
      this.#second = second;
      this.#signingMs = { kept: 0, once: 0 };
    }
    return this.#signingMs[share] < SIGNING_MS[share];
  }

  #keep(key: string, answer: OcspAnswer): void {
    // Concurrent requests may have signed the same response.
    if (this.#kept.has(key)) return;
    this.#kept.set(key, answer);
    this.#bytes += answer.der.length;
    for (const [oldest, { der }] of this.#kept) {
      if (this.#bytes <= KEPT_BYTES) return;
      this.#kept.delete(oldest);
      this.#bytes -= der.length;
    }
  }
}

/** A response's times change when the status does, and twice per validity period. */
function stated(
  standing: Standing | 'unknown',
  { startMs, validityMs }: { readonly startMs: number; readonly validityMs: number },
  nowMs: number,
): Omit<SingleResponse, 'certId'> {
  if (standing === 'unknown') {
    const thisUpdateMs = nowMs - CLOCK_GRACE_MS;
    const nextUpdateMs = nowMs + UNKNOWN_MS;
    return { status: 'unknown', thisUpdateMs, nextUpdateMs };
  }
  const { status, sinceMs, expiresMs } = standing;
  // The certificate may not be valid yet (RFC 8555 §7.4), but the response must be.
  const isSoon = sinceMs - CLOCK_GRACE_MS > nowMs;
  const thisUpdateMs = (isSoon ? startMs : Math.max(startMs, sinceMs)) - CLOCK_GRACE_MS;
  return { status, thisUpdateMs, nextUpdateMs: Math.min(startMs + validityMs, expiresMs) };
}

/** The cache key: everything that determines the signed bytes. */
function keyOf(ca: RespondingIssuer, response: SingleResponse): string {
  const { certId, status, thisUpdateMs, nextUpdateMs } = response;
  const shown = typeof status === 'string' ? status : `${status.atMs} ${status.reason}`;
  const { spkiHash } = publicKeyOf(ca);
  return [spkiHash, toHex(certId), shown, thisUpdateMs, nextUpdateMs].join(' ');
}

/** Parses the core's response to a status lookup. */
function standingIn(response: WebResponse | undefined): Standing | 'unknown' | 'tryLater' {
  if (response?.status === 404) return 'unknown';
  if (response?.status !== 200) return 'tryLater';
  const { status, since, reason, expires } = JSON.parse(response.body as string) as {
    readonly status: 'good' | 'revoked';
    readonly since: string;
    readonly reason?: number;
    readonly expires: string;
  };
  const sinceMs = parseTime(since)!;
  const certStatus = status === 'good' ? status : { atMs: sinceMs, reason: reason! };
  return { status: certStatus, sinceMs, expiresMs: parseTime(expires)! };
}

type IssuerHashes = { readonly [name in CertIdHash]: string };
const HASHES = new WeakMap<RespondingIssuer, IssuerHashes>();

function isNamed(
  ca: RespondingIssuer,
  { hash: name, issuerNameHash, issuerKeyHash }: CertId,
): boolean {
  const known = HASHES.getOrInsertComputed(ca, hashesOf);
  return name !== undefined && known[name] === `${toHex(issuerNameHash)} ${toHex(issuerKeyHash)}`;
}

function hashesOf(ca: RespondingIssuer): IssuerHashes {
  const { subject } = certificateOf(ca);
  const { bits } = publicKeyOf(ca);
  const rows = CERT_ID_HASHES.map((name) => {
    return [name, `${hash(name, subject)} ${hash(name, bits)}`];
  });
  return Object.fromEntries(rows) as IssuerHashes;
}

function certificateOf(ca: RespondingIssuer): Certificate {
  return 'standings' in ca ? ca.certificate : ca.issuer.certificate;
}

function publicKeyOf(ca: RespondingIssuer): PublicKey {
  return 'standings' in ca ? ca.publicKey : ca.issuer.key.publicKey;
}
