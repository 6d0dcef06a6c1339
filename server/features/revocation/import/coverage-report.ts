// Adds to an import's summary which certificates its CRLs cover, and warns of the rest.

import { timestampBound } from '../../../../core/crdt/hlc.ts';
import { IssuerEvidence } from '../../../../core/features/revocation/coverage.ts';
import type { Evidence } from '../../../../core/features/revocation/evidence.ts';
import { withContext } from '../../../../core/lib/explanation.ts';
import type { AnyCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { AdminFailure, type AdminServer } from '../../../cli/admin-client.ts';
import { fetchPages } from '../../../cli/search-results.ts';
import { addCoverage, GAP_TEXTS, uncoveredText } from './coverage-counts.ts';
import type { Planned } from './dry-run.ts';
import { crlFacts, isFromAkamu, signedByAkamuMs, whyNoEvidence } from './facts.ts';
import type { Summary } from './summary.ts';

/** Stands for the certificates of an issuer that were not imported. */
const ANY_LEAF = { serial: '', notBeforeMs: 0, isCa: false, points: [], namesDelta: false };

export class CoverageReport {
  readonly #summary: Summary;
  /** From the CRLs of this import. */
  readonly #evidence: Evidence[] = [];
  /** By issuer: why one of its CRLs does not count. */
  readonly #caveats = new Map<string, string>();

  constructor(summary: Summary) {
    this.#summary = summary;
  }

  /** Takes a CRL that the server has accepted. */
  addCrl(file: string, ca: string, crl: AnyCrl, hasInvalidEntry: boolean): void {
    const facts = crlFacts(crl);
    const addedMs = Date.now();
    const caveat = hasInvalidEntry ? 'an entry is invalid' : whyNoEvidence(crl, facts, addedMs);
    if (caveat === undefined) this.#evidence.push({ ca, addedMs, crl: facts });
    // Akamu's own CRL, as after a restore, is not expected to be evidence.
    else if (!isFromAkamu(crl)) this.#caveats.set(ca, `${file} does not count, because ${caveat}`);
    const signedMs = signedByAkamuMs(crl) ?? crl.thisUpdateMs;
    this.#summary.crlFiles.push({ file, signedMs, ...(caveat && { caveat }) });
  }

  /** Judges the new certificates by the CRLs of this import alone. */
  estimate(certificates: readonly Planned[]): void {
    const byIssuer = new Map<string, IssuerEvidence>();
    for (const { ca, ...certificate } of certificates) {
      const evidence = byIssuer.getOrInsertComputed(ca, () => this.#evidenceOf(ca));
      addCoverage(this.#summary.coverage, { ca, ...evidence.coverageOf(certificate) });
    }
    this.#warn();
  }

  /** Asks the server, so earlier imports of these issuers count too. */
  async fetch(server: AdminServer, issuers: ReadonlySet<string>): Promise<void> {
    try {
      for await (const { items } of fetchPages(server, 'GET /admin/import/coverage', {})) {
        for (const item of items)
          if (issuers.has(item.ca)) addCoverage(this.#summary.coverage, item);
      }
    } catch (error) {
      // A database in memory cannot be searched.
      if (!(error instanceof AdminFailure)) throw error;
      this.#summary.warn(withContext('cannot tell which certificates the CRLs cover', error));
    }
    this.#warn();
  }

  #warn(): void {
    const { coverage } = this.#summary;
    for (const issuer of coverage) {
      const text = uncoveredText(issuer);
      if (text === undefined) continue;
      this.#summary.warn({ problem: text.message, fix: text.fix, command: text.command });
    }
    for (const ca of new Set([...this.#evidence.map((each) => each.ca), ...this.#caveats.keys()])) {
      if (coverage.some((issuer) => issuer.ca === ca)) continue;
      const importedAt = timestampBound(Date.now());
      const { gap } = this.#evidenceOf(ca).coverageOf({ ...ANY_LEAF, importedAt });
      if (gap === undefined) continue;
      const cause = this.#caveats.get(ca) ?? GAP_TEXTS[gap];
      this.#summary.warn(`revocations of CA "${ca}" may be missing: ${cause}`);
    }
  }

  #evidenceOf(ca: string): IssuerEvidence {
    return new IssuerEvidence(this.#evidence.filter((each) => each.ca === ca));
  }
}
