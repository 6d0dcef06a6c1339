// Remembers what an import has sent so far and which holds its CRLs release, and counts each result
// once in its summary.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { CrlFacts } from '../../../../core/features/revocation/evidence.ts';
import {
  type AnyCrl,
  parseCrl,
  REMOVE_FROM_CRL,
  serialsWithReason,
} from '../../../../io/pki/x509/crl-reader.ts';
import { crlFacts, whyNoEvidence } from './facts.ts';
import type { ImportResult } from './schemas.ts';
import type { Summary } from './summary.ts';

/** The CRL that lists a hold. A line of index.txt has only a date. */
type HoldSource = Pick<CrlFacts, 'thisUpdateMs'> & Partial<Pick<CrlFacts, 'number' | 'scope'>>;

export class Tally {
  readonly summary: Summary;
  /** The IDs of the issuers that the input belongs to. */
  readonly issuers = new Set<string>();
  /** The serial numbers on the CRLs of parent CAs. */
  readonly revokedByParents = new Set<string>();
  /** The files that hold certificates of the CA itself. */
  readonly caFiles = new Set<string>();
  readonly releases = new Releases();
  /** What is new or known, as `type issuer serial`. A CA's directory has several copies of a certificate. */
  readonly #counted = new Set<string>();
  /** Every revocation, new or not, as `issuer serial`. */
  readonly #revoked = new Set<string>();

  constructor(summary: Summary) {
    this.summary = summary;
  }

  count(type: 'certificate' | 'revocation', file: string, result: ImportResult): void {
    const { outcome, ca, isHold, ...example } = result;
    const key = `${type} ${ca} ${result.serial}`;
    if (ca !== undefined) this.issuers.add(ca);
    if (outcome === 'imported' || outcome === 'known') {
      if (type === 'revocation') this.#revoked.add(`${ca} ${result.serial}`);
      if (this.#counted.has(key)) return;
      this.#counted.add(key);
      if (isHold && outcome === 'imported') this.summary.holds++;
    }
    // Every chain file has the CA's own certificates, so skipping them is not worth reporting.
    if (type === 'certificate' && outcome === 'ca-certificate') this.caFiles.add(file);
    else this.summary.add(type, outcome, { file, ...example });
  }

  addParentCrl(der: Uint8Array): void {
    for (const { serial } of parseCrl(der).revoked) this.revokedByParents.add(serial);
  }

  isReleased(ca: string, serial: string, source: HoldSource): boolean {
    return !this.isRevoked(ca, serial) && this.releases.has(ca, serial, source);
  }

  isRevoked(ca: string, serial: string): boolean {
    return this.#revoked.has(`${ca} ${serial}`);
  }
}

/**
 * Decides which holds of the old CA a later CRL in the same import has released (RFC 5280 §5.3.1).
 * Every other hold becomes a permanent revocation, so a hold stays if in doubt.
 */
class Releases {
  readonly #crls: (CrlFacts & { readonly ca: string; readonly removed: Set<string> })[] = [];

  /** Takes a CRL whose signature and entries the server has accepted. */
  add(ca: string, crl: AnyCrl): void {
    const facts = crlFacts(crl);
    if (whyNoEvidence(crl, facts, Date.now()) !== undefined) return;
    this.#crls.push({ ...facts, ca, removed: new Set(serialsWithReason(crl, REMOVE_FROM_CRL)) });
  }

  /** `serial` must be one that none of these CRLs revokes. */
  has(ca: string, serial: string, source: HoldSource): boolean {
    return this.#crls.some((crl) => {
      if (crl.ca !== ca || !isLater(crl, source)) return false;
      const wouldList = sameJson(crl.scope, {}) || sameJson(crl.scope, source.scope ?? {});
      return crl.removed.has(serial) || (crl.baseNumber === undefined && wouldList);
    });
  }
}

/** Neither CRL is later if their dates and numbers disagree. */
function isLater(crl: CrlFacts, { thisUpdateMs, number = crl.number }: HoldSource): boolean {
  const byDate = crl.thisUpdateMs - thisUpdateMs;
  const byNumber = BigInt(crl.number) - BigInt(number);
  return byDate >= 0 && byNumber >= 0 && (byDate > 0 || byNumber > 0);
}
