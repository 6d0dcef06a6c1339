// Decides which holds of the old CA a later CRL in the same import has released (RFC 5280 §5.3.1).
// Invariant: every other hold becomes a permanent revocation, so a hold stays if in doubt.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { CrlFacts } from '../../../../core/features/revocation/evidence.ts';
import {
  type AnyCrl,
  REMOVE_FROM_CRL,
  serialsWithReason,
} from '../../../../io/pki/x509/crl-reader.ts';
import { crlFacts, whyNoEvidence } from './facts.ts';

/** The CRL that lists a hold. A line of index.txt has only a date. */
export type HoldSource = Pick<CrlFacts, 'thisUpdateMs'> &
  Partial<Pick<CrlFacts, 'number' | 'scope'>>;

export class Releases {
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
