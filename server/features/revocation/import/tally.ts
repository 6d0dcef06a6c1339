// Remembers what an import has sent so far, and counts each result once in its summary.

import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { type HoldSource, Releases } from './holds.ts';
import type { ImportResult } from './schemas.ts';
import type { Summary } from './summary.ts';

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
