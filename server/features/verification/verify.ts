// Judges a certificate as a relying party would (RFC 5280 §6): builds its chain to a root that the
// node offers, and checks the dates, the CRLs and the OCSP and issuer URLs along it.
// Invariant: it sees only the certificate and the `Offer`, so the same code judges a running node
// and a plan. Never here: the network, the database, or our records of what should be valid.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { type Certificate, formatIssuer, formatSubject } from '../../../io/pki/x509/certificate.ts';
import { crlUrlsOf } from '../../../io/pki/x509/distribution-point.ts';
import { accessUrlsOf } from '../../../io/pki/x509/extension-reader.ts';
import { attempt, unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { formatDate } from '../../../io/printable.ts';
import { chainErrors, matchesAuthorityKeyId } from '../../ca/chain/warnings.ts';

/** What clients can get from a node. */
export interface Offer {
  readonly roots: readonly Certificate[];
  readonly intermediates: readonly Certificate[];
  /** Whether this node is responsible for the URL. That of another host is not judged. */
  isOwn(url: string): boolean;
  /** The CRL at one of the node's own URLs. */
  crlAt(url: string): Promise<Crl | undefined>;
  /** The CRL that the node publishes for this CA, which is also in `/ca/crl.pem`. */
  crlOf(issuer: Certificate): Promise<Crl | undefined>;
  /** The DER certificate at one of the node's own URLs. */
  certificateAt(url: string): Certificate | undefined;
  /** The OCSP responder at one of the node's own URLs. */
  responderAt(url: string): Responder | undefined;
}

/** `known`: it responds with `good` or `revoked` (RFC 6960 §2.2). */
export type Responder = (
  certificate: Certificate,
  issuer: Certificate,
) => 'known' | 'unknown' | 'unauthorized';

export interface Crl {
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  /** The node signs the next one in time. That of a root takes an operator. */
  readonly isAutomatic: boolean;
  isSignedBy(issuer: Certificate): boolean;
  lists(serial: string): boolean;
}

/** `reason` is a clause about a group of certificates, and `fix` is the next step. */
export interface Diagnosis {
  readonly reason: string;
  readonly fix: string;
  /** What the fix replaces, if an `akamu ca` command can. Its options depend on the node's files. */
  readonly replaces?: 'intermediate' | 'root CRL';
}

/** A certificate or CRL that an operator has to replace in time. */
export interface Expiry extends Diagnosis {
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * `rejected`: a valid certificate does not verify. `unlisted`: the CRL omits a revoked one.
 * `unpublished`: there is no CRL that could list it.
 */
export type VerificationFailure = Diagnosis & {
  readonly outcome: 'rejected' | 'unlisted' | 'unpublished';
};
export type Verdict = VerificationFailure | Success;

export interface Success {
  readonly outcome: 'ok';
  readonly expiries: readonly Expiry[];
  /** An OCSP or issuer URL that does not work. Most clients do without them. */
  readonly brokenUrl?: Diagnosis | undefined;
}

/** More than any client builds. */
const MAX_PARENTS = 8;
/** A revoked certificate has renewed nothing, so its predecessor would be reported next. */
const REPLACE = 'renew each certificate or revoke it and its predecessors';
const RESTORE_CA = "restore that CA's settings and files";
const URL_SETTINGS = 'id, is_default, crl_url and ca_listen_addr';
const RESTORE_URL = `serve the CRL there (check ${URL_SETTINGS})`;
const RESTORE_ISSUER = `serve the issuer there (check ${URL_SETTINGS})`;
const NEW_ROOT_CRL = { fix: 'provide a current CRL of the root', replaces: 'root CRL' } as const;

/** The caller leaves out expired certificates. One that is not valid yet was ordered that way. */
export async function verify(
  certificate: Certificate,
  isRevoked: boolean,
  offer: Offer,
  nowMs: number,
): Promise<Verdict> {
  const reading = attempt('a certificate', () => readIssuerFields(certificate));
  if (!reading.ok && isRevoked) return { outcome: 'ok', expiries: [] };
  if (!reading.ok) return { outcome: 'rejected', reason: reading.reason, fix: REPLACE };
  if (isRevoked) return verifyRevocation(certificate, offer);
  const verdicts: Verdict[] = [];
  for (const parents of chainsAbove([certificate], offer)) {
    verdicts.push(await verifyChain(certificate, parents, offer, nowMs));
  }
  const lasts = (verdict: Verdict): number =>
    verdict.outcome === 'ok' ? Math.min(...verdict.expiries.map(({ untilMs }) => untilMs)) : 0;
  const [best] = verdicts.sort((a, b) => lasts(b) - lasts(a));
  const hasWorkingUrls = verdicts.some((each) => each.outcome === 'ok' && !each.brokenUrl);
  if (best?.outcome === 'ok' && hasWorkingUrls) return { outcome: 'ok', expiries: best.expiries };
  const reason = `no chain leads from ${formatIssuer(certificate)} to a root that this node offers`;
  return best ?? rejected(reason, RESTORE_CA);
}

/** The parents on every path from the end of `path` to a root, going by names and signatures. */
function chainsAbove(path: readonly Certificate[], offer: Offer): (readonly Certificate[])[] {
  const lower = path.at(-1)!;
  const complete = offer.roots
    .filter((root) => isSignedBy(lower, root))
    .map((root) => [...path.slice(1), root]);
  const isNew = ({ spki }: Certificate) => path.every((each) => !equalBytes(each.spki, spki));
  const next = path.length < MAX_PARENTS ? offer.intermediates.filter(isNew) : [];
  const longer = next
    .filter((upper) => isSignedBy(lower, upper))
    .flatMap((upper) => chainsAbove([...path, upper], offer));
  return [...complete, ...longer];
}

async function verifyChain(
  leaf: Certificate,
  parents: readonly Certificate[],
  offer: Offer,
  nowMs: number,
): Promise<Verdict> {
  if (!matchesAuthorityKeyId(leaf, parents[0]!)) {
    return {
      outcome: 'rejected',
      reason: `the authorityKeyIdentifier names an earlier certificate of ${formatIssuer(leaf)}, by its serial number or key identifier`,
      fix: `keep that CA certificate deployed until you ${REPLACE}`,
    };
  }
  const [error] = chainErrors(parents, nowMs);
  if (error !== undefined) return rejected(error.message, error.fix);
  const expiries = parents.map(certificateExpiry);
  for (const [at, issuer] of parents.entries()) {
    const certificate = parents[at - 1] ?? leaf;
    const crl = await findCrl(certificate, issuer, offer);
    if (crl === undefined) continue;
    if ('reason' in crl) {
      const hasMoved = at === 0 || (await offer.crlOf(issuer)) !== undefined;
      // A renewed certificate would need the same CRL.
      if (!hasMoved) return { outcome: 'rejected', reason: crl.reason, ...NEW_ROOT_CRL };
      if (at === 0) return rejected(crl.reason, RESTORE_URL);
      return { outcome: 'rejected', ...inCaCertificate(crl.reason, RESTORE_URL) };
    }
    const name = `the CRL of ${formatSubject(issuer)}`;
    const failure = dateFailure(name, crl, nowMs);
    if (failure !== undefined) return failure;
    // A leaf's own entry says nothing about its group.
    if (at > 0 && crl.lists(certificate.serial)) {
      const reason = `${name} revokes ${formatSubject(certificate)}`;
      return { outcome: 'rejected', reason, fix: REPLACE };
    }
    if (!crl.isAutomatic) expiries.push(crlExpiry(name, crl));
  }
  return { outcome: 'ok', expiries, brokenUrl: findBrokenUrl(leaf, parents, offer) };
}

/** Follows the URLs in each authorityInfoAccess of a chain (RFC 5280 §4.2.2.1). */
function findBrokenUrl(
  leaf: Certificate,
  parents: readonly Certificate[],
  offer: Offer,
): Diagnosis | undefined {
  for (const [at, issuer] of parents.entries()) {
    const certificate = parents[at - 1] ?? leaf;
    const found = ocspError(certificate, issuer, offer) ?? issuerUrlError(certificate, offer);
    if (found === undefined) continue;
    if (at === 0)
      return { ...found, fix: `${found.fix}, or correct the settings, restart, and ${REPLACE}` };
    const reason = `in the certificate of ${formatSubject(certificate)}, ${found.reason}`;
    return inCaCertificate(reason, found.fix);
  }
  return undefined;
}

function ocspError(
  certificate: Certificate,
  issuer: Certificate,
  offer: Offer,
): Diagnosis | undefined {
  const url = ownAccessUrl(certificate, 'accessOcsp', offer);
  if (url === undefined) return undefined;
  const response = offer.responderAt(url)?.(certificate, issuer);
  if (response === 'known') return undefined;
  if (response === undefined) {
    const fix = 'serve OCSP there (check ocsp_url and ca_listen_addr)';
    return { reason: `the OCSP URL ${url} has no responder`, fix };
  }
  const fix =
    response === 'unknown'
      ? "restore the CA's id if that was edited"
      : `check that this node has the key of ${formatSubject(issuer)}`;
  return { reason: `the OCSP URL ${url} responds with "${response}"`, fix };
}

function issuerUrlError(certificate: Certificate, offer: Offer): Diagnosis | undefined {
  const url = ownAccessUrl(certificate, 'accessCaIssuers', offer);
  if (url === undefined) return undefined;
  const served = offer.certificateAt(url);
  if (served !== undefined && isSignedBy(certificate, served)) return undefined;
  const content = served ? `another issuer, ${formatSubject(served)}` : 'no DER certificate';
  return { reason: `the issuer URL ${url} serves ${content}`, fix: RESTORE_ISSUER };
}

/** A malformed authorityInfoAccess has no URL to follow. */
function ownAccessUrl(
  { extensions }: Certificate,
  method: Parameters<typeof accessUrlsOf>[1],
  offer: Offer,
): string | undefined {
  return unlessMalformed(() => accessUrlsOf(extensions, method))?.find(offer.isOwn);
}

/** The chain may be broken: a client that has an earlier one must still learn of the revocation. */
async function verifyRevocation(certificate: Certificate, offer: Offer): Promise<Verdict> {
  const name = formatIssuer(certificate);
  const issuer = [...offer.intermediates, ...offer.roots].find((each) => {
    return isSignedBy(certificate, each);
  });
  const crl = issuer && (await findCrl(certificate, issuer, offer));
  if (crl === undefined) {
    const reason = `this node has no key to sign a CRL for ${name}`;
    return { outcome: 'unpublished', reason, fix: RESTORE_CA };
  }
  if ('reason' in crl) return { outcome: 'unpublished', reason: crl.reason, fix: RESTORE_URL };
  if (crl.lists(certificate.serial)) return { outcome: 'ok', expiries: [] };
  const reason = `the CRL of ${name} omits the serial number ${certificate.serial}`;
  // While a token is unavailable, the node serves the last CRL that it signed.
  const fix = "check that the CA's key can sign, and restore its id if that was edited";
  return { outcome: 'unlisted', reason, fix };
}

/** The CRL at the certificate's URL if that is ours, or else the one that we publish, if any. */
async function findCrl(
  certificate: Certificate,
  issuer: Certificate,
  offer: Offer,
): Promise<Crl | Pick<Diagnosis, 'reason'> | undefined> {
  const url = crlUrlsOf(certificate.extensions).find(offer.isOwn);
  const crl = await (url === undefined ? offer.crlOf(issuer) : offer.crlAt(url));
  if (crl === undefined) return url === undefined ? undefined : { reason: `${url} serves no CRL` };
  if (crl.isSignedBy(issuer)) return crl;
  return {
    reason: `${url ?? 'this node'} serves a CRL that ${formatSubject(issuer)} has not signed`,
  };
}

/** An import does not parse these. Throws X509Refusal or DerError. */
function readIssuerFields(certificate: Certificate): void {
  crlUrlsOf(certificate.extensions);
  matchesAuthorityKeyId(certificate, certificate);
}

function dateFailure(name: string, crl: Crl, nowMs: number): VerificationFailure | undefined {
  const { thisUpdateMs, nextUpdateMs, isAutomatic } = crl;
  if (nowMs < thisUpdateMs) {
    const reason = `${name} is not valid until ${new Date(thisUpdateMs).toISOString()}`;
    return { outcome: 'rejected', reason, fix: "check this machine's clock" };
  }
  if (nowMs < nextUpdateMs) return undefined;
  const reason = `${name} expired on ${formatDate(nextUpdateMs)}`;
  return {
    outcome: 'rejected',
    reason,
    ...(isAutomatic ? { fix: "check the node's log" } : NEW_ROOT_CRL),
  };
}

function certificateExpiry(certificate: Certificate): Expiry {
  const { notBeforeMs: fromMs, notAfterMs: untilMs } = certificate;
  const reason = `the certificate of ${formatSubject(certificate)} expires on ${formatDate(untilMs)}`;
  return { fromMs, untilMs, reason, fix: `renew that CA certificate, or ${REPLACE}` };
}

function crlExpiry(name: string, { thisUpdateMs: fromMs, nextUpdateMs: untilMs }: Crl): Expiry {
  return {
    fromMs,
    untilMs,
    reason: `${name} expires on ${formatDate(untilMs)}`,
    ...NEW_ROOT_CRL,
  };
}

function rejected(reason: string, repair: string): VerificationFailure {
  return { outcome: 'rejected', reason, fix: `${repair}, or ${REPLACE}` };
}

function inCaCertificate(reason: string, repair: string): Diagnosis {
  return { reason, fix: `${repair}, or replace that CA certificate`, replaces: 'intermediate' };
}
