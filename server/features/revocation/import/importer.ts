// Sends the certificates of an import to the server in batches. CRLs and index files follow, so that
// their entries find the certificates. A file that cannot be read does not stop the others.
// Invariant: if revocations may have been left behind, there is a warning or an error.

import { basename } from 'node:path';
import { toExplanation } from '../../../../core/lib/explanation.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { FileError } from '../../../../io/files/operator-file.ts';
import { type AnyCrl, parseAnyCrl, serialsWithReason } from '../../../../io/pki/x509/crl-reader.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { BATCH_ITEMS, MAX_ITEM_LENGTH } from './contract.ts';
import { CoverageReport } from './coverage-report.ts';
import { DryRun } from './dry-run.ts';
import { crlFacts } from './facts.ts';
import { type Entry, filesBelow, isStaleIndex, readEntries } from './files.ts';
import { IndexImporter } from './index-importer.ts';
import type { Summary } from './summary.ts';
import { Tally } from './tally.ts';

type Batch = (Entry & { readonly file: string })[];
/** `crl` is in base64. `parsed` is undefined if it is malformed. */
type CrlFile = { readonly file: string; readonly crl: string; readonly parsed: AnyCrl | undefined };

/** Half of a gossip delta's 512 KiB, because a record is larger than its certificate. */
export const MAX_BATCH_LENGTH = 256 * 1024;

export class Importer {
  readonly #server: AdminServer;
  readonly #summary: Summary;
  readonly #tally: Tally;
  readonly #draw: (line: string) => void;
  readonly #dryRun: DryRun | undefined;
  readonly #coverage: CoverageReport;
  readonly #batch: Batch = [];
  #batchLength = 0;
  #sent = 0;
  /** Ends when the last batch that was sent has been counted. */
  #counted: Promise<void> = Promise.resolve();
  /** The file of each CRL. */
  readonly #crls = new Map<string, string>();
  /** The lines of each index file. */
  readonly #indexes = new Map<string, string[]>();

  constructor(server: AdminServer, summary: Summary, draw: (line: string) => void) {
    this.#server = server;
    this.#summary = summary;
    this.#tally = new Tally(summary);
    this.#draw = draw;
    this.#dryRun = summary.dryRun ? new DryRun() : undefined;
    this.#coverage = new CoverageReport(summary);
  }

  async addDirectory(directory: string): Promise<void> {
    for (const file of filesBelow(directory)) {
      if (file instanceof FileError) this.#summary.errors.push(toExplanation(file));
      else await this.addFile(file, true);
    }
  }

  async addFile(file: string, isInDirectory = false): Promise<void> {
    try {
      let isEmpty = true;
      const lines: string[] = [];
      for await (const entry of readEntries(file, isInDirectory)) {
        if (entry.type === 'index line' && isInDirectory && isStaleIndex(file)) break;
        isEmpty = false;
        if (entry.type === 'CRL') this.#crls.set(entry.text, file);
        else if (entry.type === 'index line') lines.push(entry.text);
        else await this.#addToBatch(file, entry);
      }
      if (lines.length > 0) this.#indexes.set(file, lines);
      if (isEmpty && !basename(file).startsWith('._'))
        this.#summary.add('file', 'other-file', { file });
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.#summary.errors.push(toExplanation(error));
    }
  }

  /** Sends the rest. `paths` are from the command line, and `indexIssuer` from --trust-index. */
  async finish(paths: readonly string[], indexIssuer: string | undefined): Promise<void> {
    // A short batch could overtake the one before it.
    await this.#counted;
    if (this.#batch.length > 0) await this.#send(this.#batch);
    const accepted = new Set<string>();
    const skipped = new Set<string>();
    for (const crl of newestFirst(this.#crls)) {
      const isAccepted = await this.#sendCrl(crl);
      (isAccepted ? accepted : skipped).add(crl.file);
    }
    const { errors, warnings } = this.#summary;
    for (const file of skipped) {
      // A directory or a bundle often includes the CRLs of other CAs.
      const isError = paths.includes(file) && !accepted.has(file);
      (isError ? errors : warnings).push(`${file}: a CRL was skipped, with all its revocations`);
    }
    const indexes = new IndexImporter(this.#server, this.#tally, this.#draw, this.#dryRun);
    for (const [file, lines] of this.#indexes) await indexes.send(file, lines, indexIssuer);
    if (indexIssuer !== undefined && this.#indexes.size === 0)
      errors.push(`${paths[0]} is not an index.txt, so --trust-index had no effect`);
    if (this.#tally.issuers.size === 0) {
      // They explain why there was nothing to import.
      for (const file of this.#tally.caFiles)
        this.#summary.add('certificate', 'ca-certificate', { file });
      return;
    }
    this.#draw('checking which certificates the CRLs cover');
    if (this.#dryRun === undefined) return this.#coverage.fetch(this.#server, this.#tally.issuers);
    const valid = [...this.#dryRun.certificates.values()].filter(({ ca, serial }) => {
      return !this.#tally.isRevoked(ca, serial);
    });
    this.#coverage.estimate(valid.filter(({ needsEvidence }) => needsEvidence));
  }

  async #addToBatch(file: string, { type, text }: Entry): Promise<void> {
    if (text.length > MAX_ITEM_LENGTH) {
      this.#summary.add('certificate', 'invalid', { file, detail: 'it is too large' });
      return;
    }
    this.#batch.push({ file, type, text });
    this.#batchLength += text.length;
    if (this.#batch.length === BATCH_ITEMS || this.#batchLength > MAX_BATCH_LENGTH) {
      // The server verifies this batch while its peers store the previous one.
      const previous = this.#counted;
      this.#counted = this.#send(this.#batch.splice(0), previous);
      this.#batchLength = 0;
      // A failure is thrown where it is awaited.
      this.#counted.catch(() => {});
      await previous;
    }
  }

  async #send(batch: Batch, previous?: Promise<void>): Promise<void> {
    const input = { certificates: batch.map(({ text }) => text), dryRun: this.#summary.dryRun };
    const { results } = await callRoute(this.#server, 'POST /admin/import/certs', input, 'results');
    await previous;
    for (const [index, { revocation, ...result }] of results.entries()) {
      const { file, type, text } = batch[index]!;
      if (type !== 'certificate' && result.ca === undefined)
        this.#summary.warn(`${file}: lines were skipped, with any revocations`);
      const isRevocation = type === 'archived revocation';
      const planned = isRevocation ? undefined : this.#dryRun?.addCertificate(text, result);
      this.#tally.count(isRevocation ? 'revocation' : 'certificate', file, planned ?? result);
      if (revocation) this.#tally.count('revocation', file, { ...result, outcome: revocation });
    }
    this.#sent += results.length;
    this.#draw(`certificates processed: ${this.#sent}`);
  }

  /** Returns whether the server accepted it. */
  async #sendCrl({ file, crl, parsed }: CrlFile): Promise<boolean> {
    const { dryRun } = this.#summary;
    const released = parsed && (await this.#releasedHolds(crl, parsed));
    let hasInvalidEntry = false;
    for (let offset = 0; ;) {
      this.#draw(`CRL entries processed: ${offset}`);
      const input = { crl, offset, released, dryRun };
      const page = await callRoute(this.#server, 'POST /admin/import/crl', input, 'results');
      if (page.skipped) {
        const { outcome, ...example } = page.skipped;
        this.#summary.add('CRL', outcome, { file, ...example });
        return false;
      }
      if (page.parent) {
        this.#summary.addParentCrl(file, page.parent);
        this.#tally.addParentCrl(Buffer.from(crl, 'base64'));
        return true;
      }
      for (const result of page.results) this.#tally.count('revocation', file, result);
      hasInvalidEntry ||= page.results.some(({ outcome }) => outcome === 'invalid');
      if (page.hasHigherNumber) {
        this.#summary.warn({
          problem: `${file} has a higher CRL number than Akamu's CRLs, so clients that have cached it may ignore them`,
          fix: 'clear those caches',
        });
      }
      if (page.next === null) {
        this.#tally.issuers.add(page.ca!);
        this.#coverage.addCrl(file, page.ca!, parsed!, hasInvalidEntry);
        if (!hasInvalidEntry) this.#tally.releases.add(page.ca!, parsed!);
        this.#summary.crls++;
        return true;
      }
      offset = page.next;
    }
  }

  /** Undefined if the CRL has no holds, or is not one of this CA's. */
  async #releasedHolds(crl: string, parsed: AnyCrl): Promise<readonly string[] | undefined> {
    const holds = unlessMalformed(() =>
      serialsWithReason(parsed, REVOCATION_REASONS.certificateHold),
    );
    if (!holds?.length) return undefined;
    // Only the server can tell which issuer has signed it.
    const input = { crl, offset: parsed.entries.length, dryRun: true };
    const { ca } = await callRoute(this.#server, 'POST /admin/import/crl', input, 'results');
    if (ca === undefined) return undefined;
    const facts = crlFacts(parsed);
    return holds.filter((serial) => this.#tally.isReleased(ca, serial, facts));
  }
}

/** A later CRL may release a hold, or give it a final reason. */
function newestFirst(files: ReadonlyMap<string, string>): readonly CrlFile[] {
  const crls = [...files].map(([crl, file]) => {
    return { file, crl, parsed: unlessMalformed(() => parseAnyCrl(Buffer.from(crl, 'base64'))) };
  });
  return crls.sort(({ parsed: a }, { parsed: b }) => {
    if (a === undefined || b === undefined) return Number(!a) - Number(!b);
    return b.thisUpdateMs - a.thisUpdateMs || Number(b.number - a.number);
  });
}
