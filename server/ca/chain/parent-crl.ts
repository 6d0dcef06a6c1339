// The CRLs of a CA's parents, whoever signed them, and which one to serve for a root.
// Invariant: the entries of a CRL count even if it is expired or partial, but such a CRL never
// replaces one that clients can use.
// Never here: signing (root-crl.ts), or storage (history/crl-files.ts).

import { Hierarchy, isHold, unlistedSerials } from '../../../core/features/ca/hierarchy.ts';
import { NO_CA_RECORDS } from '../../../core/features/ca/records.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { isRevocationReason } from '../../../core/lib/revocation-reason.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { type Certificate, formatSubject, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import {
  isCrlSignedBy,
  isDelta,
  parseCrl,
  REMOVE_FROM_CRL,
  type RevocationList,
  requireUsable,
} from '../../../io/pki/x509/crl-reader.ts';
import { distributionPointsOf, issuingPointOf } from '../../../io/pki/x509/distribution-point.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { formatDate } from '../../../io/printable.ts';
import { isSameIssuer } from './chain.ts';

export interface ReceivedCrl {
  readonly der: Uint8Array;
  readonly receivedMs: number;
}

export interface ParentCrl extends RevocationList, ReceivedCrl {
  readonly signer: Certificate;
  /**
   * Whether clients can rely on it alone. False for a delta CRL, one whose scope excludes the CA's
   * chain or some reasons, and one with a hold that has been released.
   */
  readonly isFull: boolean;
  /** Whether Akamu signed it. Its CRLs are recognized by expiring together with their signer. */
  readonly isOwn: boolean;
}

/** Undefined if none of the certificates has signed it. Throws X509Refusal or DerError. */
export function readParentCrl(
  received: ReceivedCrl,
  certificates: readonly Certificate[],
): ParentCrl | undefined {
  const crl = parseCrl(received.der);
  const signer = certificates.find((each) => isCrlSignedBy(crl, each));
  if (signer === undefined) return undefined;
  requireUsable(crl);
  const revoked = crl.revoked
    .filter(({ reason }) => reason !== REMOVE_FROM_CRL)
    .map((entry) => (isRevocationReason(entry.reason) ? entry : { ...entry, reason: 0 }));
  const isOwn = certificates.some((each) => {
    return isSameIssuer(each, signer) && each.notAfterMs === crl.nextUpdateMs;
  });
  const isFull = coversChain(crl, signer, certificates);
  return { ...crl, ...received, revoked, signer, isFull, isOwn };
}

/** Skips CRLs that are unusable, or that none of the certificates has signed. */
export function readParentCrls(
  received: readonly ReceivedCrl[],
  certificates: readonly Certificate[],
): readonly ParentCrl[] {
  return received.flatMap((each) => unlessMalformed(() => readParentCrl(each, certificates)) ?? []);
}

export function receivedAt(nowMs: number, ders: readonly Uint8Array[] = []): ReceivedCrl[] {
  return ders.map((der) => ({ der, receivedMs: nowMs }));
}

/**
 * Which of these CRLs to serve as that of `root`. One that has expired since it arrived stays until
 * there is another, so that the checks keep reporting it.
 */
export function servedCrl(
  crls: readonly ParentCrl[],
  root: Certificate,
  nowMs: number,
): ParentCrl | undefined {
  const hierarchy = new Hierarchy(NO_CA_RECORDS);
  // Version 1 has no numbers, so the dates break ties.
  const usable = crls
    .filter((crl) => isSameIssuer(crl.signer, root) && isServable(crl, nowMs))
    .sort((a, b) => a.thisUpdateMs - b.thisUpdateMs);
  const current = usable.filter(({ nextUpdateMs }) => nowMs < nextUpdateMs);
  if (current.length === 0) return usable.at(-1);
  // Another tool does not know what Akamu has revoked.
  const { revoked = [] } = hierarchy.preferredCrl(current.filter(({ isOwn }) => isOwn)) ?? {};
  return hierarchy.preferredCrl(
    current.filter((crl) => crl.isOwn || unlistedSerials(revoked, crl).length === 0),
  );
}

export function isServable(crl: ParentCrl, nowMs: number): boolean {
  const { isFull, isOwn, thisUpdateMs, nextUpdateMs, receivedMs } = crl;
  return isFull && (isOwn || (thisUpdateMs <= nowMs && receivedMs < nextUpdateMs));
}

/** Drops the holds that a later CRL of the parent no longer lists (RFC 5280 §5.3.1). */
export function withoutReleasedHolds(crl: ParentCrl, others: readonly ParentCrl[]): ParentCrl {
  const holds = crl.revoked.filter(isHold);
  if (holds.length === 0) return crl;
  const later = others.filter((other) => !other.isOwn && follows(other, crl));
  const released = new Set(later.flatMap((other) => unlistedSerials(holds, other)));
  if (released.size === 0) return crl;
  const revoked = crl.revoked.filter(({ serial }) => !released.has(serial));
  return { ...crl, revoked, isFull: false };
}

/** Drops each CRL that a later one makes redundant. */
export function withoutSuperseded(all: readonly ParentCrl[]): readonly ParentCrl[] {
  const crls = all.map((crl) => withoutReleasedHolds(crl, all));
  const entriesOf = ({ revoked }: ParentCrl) => revoked.map((e) => `${e.serial}/${e.reason}`);
  const supersedes = (later: ParentCrl, crl: ParentCrl): boolean => {
    if (!follows(later, crl) || later.nextUpdateMs < crl.nextUpdateMs) return false;
    if (isServable(crl, crl.receivedMs) && !isServable(later, later.receivedMs)) return false;
    const listed = new Set(entriesOf(later));
    return entriesOf(crl).every((entry) => listed.has(entry));
  };
  return crls.filter((crl) => !crls.some((later) => supersedes(later, crl)));
}

/** Warnings for the operator who imports a CRL. `known`: the parent's CRLs so far. */
export function importWarnings(
  crl: ParentCrl,
  known: readonly ParentCrl[],
  nowMs: number,
): readonly string[] {
  const name = `the CRL of ${formatSubject(crl.signer)}`;
  const flaw = whyNotServed(crl, nowMs);
  const holds = crl.revoked.filter(isHold);
  const all = [...known, crl];
  // Once Akamu has signed a CRL, another tool's takes its place only until it expires.
  const lasting = all.some(({ isOwn }) => isOwn) ? all.filter(({ isOwn }) => isOwn) : all;
  const unserved = unlistedSerials(crl.revoked, servedCrl(lasting, crl.signer, nowMs));
  return [
    flaw && `${name} ${flaw}; Akamu keeps its entries, but does not serve it`,
    holds.length > 0 &&
      `${name} has ${pluralize(holds.length, 'certificate')} on hold, which Akamu cannot release`,
    unserved.length > 0 &&
      isSelfIssued(crl.signer) &&
      `to publish ${pluralize(unserved.length, 'revocation')} from ${name}, run: akamu ca root-list`,
  ].filter((warning) => typeof warning === 'string');
}

/** The end of a sentence about the CRL; undefined if it can be served. */
export function whyNotServed(crl: ParentCrl, nowMs: number): string | undefined {
  const { isFull, thisUpdateMs, nextUpdateMs } = crl;
  if (isServable(crl, nowMs)) return undefined;
  if (!isFull) return 'is a delta or partial CRL, so it may omit revocations';
  return nowMs < thisUpdateMs
    ? `is not valid until ${formatDate(thisUpdateMs)}`
    : `expired on ${formatDate(nextUpdateMs)}, so it may omit revocations`;
}

/** Whether `later` is a more recent, full CRL from the same parent. */
function follows(later: ParentCrl, crl: ParentCrl): boolean {
  if (!later.isFull || !isSameIssuer(later.signer, crl.signer)) return false;
  return later.number === crl.number
    ? later.thisUpdateMs > crl.thisUpdateMs
    : later.number > crl.number;
}

/** Whether its scope includes the certificates that `signer` issued in the chain (RFC 5280 §6.3.3). */
function coversChain(
  crl: RevocationList,
  signer: Certificate,
  certificates: readonly Certificate[],
): boolean {
  if (isDelta(crl)) return false;
  const point = issuingPointOf(crl.extensions);
  if (point === undefined) return true;
  if (point.reasons !== undefined || point.onlyLeaves || point.onlyAttributes) return false;
  const named = certificates
    .filter((each) => !isSameIssuer(each, signer) && isSignedBy(each, signer))
    .flatMap(({ extensions }) => distributionPointsOf(extensions))
    .flatMap(({ names }) => names);
  // Some CAs name a distribution point in their only CRL, but not in their certificates.
  if (point.names.length === 0 || named.length === 0) return true;
  return named.some((name) => point.names.some(({ bytes }) => equalBytes(bytes, name.bytes)));
}
