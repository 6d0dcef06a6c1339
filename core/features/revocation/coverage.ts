// Decides whether the evidence (evidence.ts) shows that an imported certificate was not revoked, and
// as of when (RFC 5280 §6.3.3).
// Invariant: the result does not depend on the order of the evidence. More evidence uncovers a
// certificate only if it is a CRL that has the certificate on hold.

import { sameJson } from '../../crdt/canonical.ts';
import { type Timestamp, timestampMs, timestampNode } from '../../crdt/hlc.ts';
import { DAY_MS } from '../../lib/time.ts';
import type { CrlFacts, CrlScope, Evidence } from './evidence.ts';

/** A CRL that is older at its import may omit revocations, even if it has not expired. */
export const MAX_CRL_AGE_MS = 3 * DAY_MS;

/** The bits of ReasonFlags, without the unused first one (RFC 5280 §4.2.1.13). */
const ALL_REASONS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

/** Why a certificate is not covered. */
export const GAPS = ['no-crl', 'no-delta', 'on-hold', 'issued-later', 'outdated'] as const;
export type Gap = (typeof GAPS)[number];

/** Its members are those of `CrlScope`. */
export interface DistributionPoint {
  readonly names: readonly string[];
  readonly reasons?: readonly number[];
}

export interface CertificateFacts {
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly isCa: boolean;
  readonly points: readonly DistributionPoint[];
  /** Whether it points to a delta CRL. */
  readonly namesDelta: boolean;
  readonly importedAt: Timestamp;
}

/** `asOfMs` is the date of the best CRL. Without it and without a gap, an administrator has vouched. */
export interface Coverage {
  readonly asOfMs?: number;
  readonly gap?: Gap;
}

type Crl = CrlFacts & { readonly addedMs: number };

/** The evidence of one issuer. Its lists of CRLs have the newest first. */
export class IssuerEvidence {
  readonly #bases: readonly Crl[];
  /** The delta CRLs, each combined with its base. */
  readonly #combined: readonly Crl[];
  /** Those, and the CRLs that need no delta. */
  readonly #complete: readonly Crl[];
  /** The CRLs that have each serial number on hold. */
  readonly #holds = new Map<string, Crl[]>();
  readonly #vouches: readonly Evidence[];

  constructor(evidence: readonly Evidence[]) {
    const crls = newestFirst(
      evidence.flatMap(({ crl, addedMs }) => (crl ? { ...crl, addedMs } : [])),
    );
    this.#bases = crls.filter(({ baseNumber }) => baseNumber === undefined);
    this.#combined = crls.flatMap((delta) => withBases(delta, this.#bases));
    const standalone = this.#bases.filter(({ namesDelta }) => !namesDelta);
    this.#complete = newestFirst([...standalone, ...this.#combined]);
    for (const crl of [...crls, ...this.#combined]) {
      for (const serial of crl.holds) this.#holds.getOrInsert(serial, []).push(crl);
    }
    this.#vouches = evidence.filter(({ vouchedUpTo }) => vouchedUpTo !== undefined);
  }

  coverageOf(certificate: CertificateFacts): Coverage {
    const { serial, importedAt } = certificate;
    const { asOfMs, gap } = this.#byCrls(certificate);
    const date = asOfMs === undefined ? {} : { asOfMs };
    // A CRL that covers the certificate later has released an earlier hold.
    const holds = (this.#holds.get(serial) ?? []).filter(({ thisUpdateMs }) => {
      return gap !== undefined || thisUpdateMs >= asOfMs!;
    });
    if (gap === undefined && holds.length === 0) return date;
    const isVouched = this.#vouches.some(({ vouchedUpTo, addedMs }) => {
      return includes(vouchedUpTo!, importedAt) && holds.every((hold) => hold.addedMs <= addedMs);
    });
    return isVouched ? {} : { ...date, gap: holds.length > 0 ? 'on-hold' : gap! };
  }

  #byCrls(certificate: CertificateFacts): Coverage {
    const { notBeforeMs, namesDelta, importedAt } = certificate;
    const baseMs = knownAsOf(certificate, this.#bases);
    if (baseMs === undefined) return { gap: 'no-crl' };
    const complete = namesDelta ? this.#combined : this.#complete;
    const asOfMs = knownAsOf(certificate, complete);
    if (asOfMs === undefined) return { asOfMs: baseMs, gap: 'no-delta' };
    if (asOfMs < notBeforeMs) return { asOfMs, gap: 'issued-later' };
    // The old CA is taken to have stopped at the first of the two imports.
    const importedMs = timestampMs(importedAt);
    const currentMs = knownAsOf(certificate, complete, (crl) => {
      return crl.thisUpdateMs >= notBeforeMs && isCurrent(crl, Math.min(crl.addedMs, importedMs));
    });
    return currentMs === undefined ? { asOfMs, gap: 'outdated' } : { asOfMs };
  }
}

/** The administrator may not have seen what another node had imported by then. */
function includes(vouchedUpTo: Timestamp, importedAt: Timestamp): boolean {
  return importedAt <= vouchedUpTo && timestampNode(importedAt) === timestampNode(vouchedUpTo);
}

function newestFirst(crls: readonly Crl[]): readonly Crl[] {
  return crls.toSorted((a, b) => b.thisUpdateMs - a.thisUpdateMs);
}

/** A delta CRL combined with each base that it completes (RFC 5280 §5.2.4). */
function withBases(delta: Crl, bases: readonly Crl[]): readonly Crl[] {
  if (delta.baseNumber === undefined) return [];
  const [oldest, newest] = [BigInt(delta.baseNumber), BigInt(delta.number)];
  return bases
    .filter(({ number }) => oldest <= BigInt(number) && BigInt(number) <= newest)
    .filter(({ scope }) => sameJson(scope, delta.scope))
    .map(({ holds }) => {
      const remaining = holds.filter((serial) => !delta.releases.includes(serial));
      return { ...delta, holds: [...remaining, ...delta.holds] };
    });
}

/** The latest time as of which these CRLs together cover every reason for a revocation. */
function knownAsOf(
  certificate: CertificateFacts,
  crls: readonly Crl[],
  isUsable: (crl: Crl) => boolean = () => true,
): number | undefined {
  const missing = new Set(ALL_REASONS);
  for (const crl of crls) {
    if (!isUsable(crl)) continue;
    for (const reason of reasonsFor(certificate, crl.scope)) missing.delete(reason);
    if (missing.size === 0) return crl.thisUpdateMs;
  }
  return undefined;
}

/** The reasons for which a CRL with this scope would list the certificate. */
function reasonsFor({ isCa, points }: CertificateFacts, scope: CrlScope): readonly number[] {
  const { names, only, reasons = ALL_REASONS } = scope;
  if (only !== undefined && only !== (isCa ? 'cas' : 'leaves')) return [];
  // A certificate without a distribution point belongs to no partition. step-ca issues such
  // certificates, and names a distribution point in its one complete CRL.
  if (names === undefined || points.length === 0) return reasons;
  return points
    .filter((point) => point.names.some((name) => names.includes(name)))
    .flatMap((point) => point.reasons ?? ALL_REASONS)
    .filter((reason) => reasons.includes(reason));
}

function isCurrent({ thisUpdateMs, nextUpdateMs = Infinity }: Crl, atMs: number): boolean {
  return atMs <= Math.min(nextUpdateMs, thisUpdateMs + MAX_CRL_AGE_MS);
}
