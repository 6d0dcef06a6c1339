// Sends the certificates of an import to the server in batches. CRLs and index files follow, so that
// their entries find the certificates. A file that cannot be read does not stop the others.
// Invariant: if revocations may have been left behind, there is a warning or an error.

import { IMPORT_PAGE } from '../../../../core/features/revocation/import.ts';
import { FileError } from '../../../../io/files/operator-file.ts';
import { shellWord } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { MAX_ITEM_LENGTH } from './contract.ts';
import { CoverageReport } from './coverage-report.ts';
import { DryRun } from './dry-run.ts';
import { type Entry, filesBelow, isStaleIndex, readEntries } from './files.ts';
import { isRevokedLine } from './index-file.ts';
import type { ImportResult } from './schemas.ts';
import type { Summary } from './summary.ts';

const MAX_BATCH_LENGTH = 2 * 1024 * 1024;

export class Importer {
  readonly #server: AdminServer;
  readonly #summary: Summary;
  readonly #draw: (line: string) => void;
  readonly #dryRun: DryRun | undefined;
  readonly #coverage: CoverageReport;
  #batch: (Entry & { readonly file: string })[] = [];
  #batchLength = 0;
  #sent = 0;
  /** The file of each CRL. */
  readonly #crls = new Map<string, string>();
  /** The lines of each index file. */
  readonly #indexes = new Map<string, string[]>();
  readonly #issuers = new Set<string>();
  /** What is new in this import, as `type issuer serial`. A CA's directory has several copies. */
  readonly #imported = new Set<string>();
  /** Every revocation in this import, new or not, as `issuer serial`. */
  readonly #revoked = new Set<string>();

  constructor(server: AdminServer, summary: Summary, draw: (line: string) => void) {
    this.#server = server;
    this.#summary = summary;
    this.#draw = draw;
    this.#dryRun = summary.dryRun ? new DryRun() : undefined;
    this.#coverage = new CoverageReport(summary);
  }

  async addDirectory(directory: string): Promise<void> {
    for (const file of filesBelow(directory)) {
      if (file instanceof FileError) this.#summary.errors.push(file.message);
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
      if (isEmpty) this.#summary.add('file', 'other-file', { file });
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.#summary.errors.push(error.message);
    }
  }

  /** Sends the rest. `paths` are from the command line, and `indexIssuer` from --trust-index. */
  async finish(paths: readonly string[], indexIssuer: string | undefined): Promise<void> {
    if (this.#batch.length > 0) await this.#sendBatch();
    const accepted = new Set<string>();
    const skipped = new Set<string>();
    for (const [crl, file] of this.#crls) {
      const isAccepted = await this.#sendCrl(file, crl);
      (isAccepted ? accepted : skipped).add(file);
    }
    const { errors, warnings } = this.#summary;
    for (const file of skipped) {
      // A directory or a bundle often includes the CRLs of other CAs.
      const isError = paths.includes(file) && !accepted.has(file);
      (isError ? errors : warnings).push(`${file}: a CRL was skipped, with all its revocations`);
    }
    for (const [file, lines] of this.#indexes) {
      await this.#sendIndex(file, lines, indexIssuer).catch((error: unknown) => {
        if (!(error instanceof AdminFailure && error.status === 404)) throw error;
        warnings.push(`${file} was not read, because this server is too old; upgrade it first`);
      });
    }
    if (indexIssuer !== undefined && this.#indexes.size === 0)
      errors.push(`${paths[0]} is not an index.txt, so --trust-index had no effect`);
    if (this.#issuers.size === 0) return;
    this.#draw('checking which certificates the CRLs cover');
    if (this.#dryRun === undefined) return this.#coverage.fetch(this.#server, this.#issuers);
    const valid = [...this.#dryRun.certificates.values()].filter(({ ca, serial }) => {
      return !this.#revoked.has(`${ca} ${serial}`);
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
    if (this.#batch.length === IMPORT_PAGE || this.#batchLength > MAX_BATCH_LENGTH) {
      await this.#sendBatch();
    }
  }

  async #sendBatch(): Promise<void> {
    const input = {
      certificates: this.#batch.map(({ text }) => text),
      dryRun: this.#summary.dryRun,
    };
    const { results } = await callRoute(this.#server, 'POST /admin/import/certs', input, 'results');
    for (const [index, { revocation, ...result }] of results.entries()) {
      const { file, type, text } = this.#batch[index]!;
      if (type !== 'certificate' && result.ca === undefined)
        this.#summary.warn(`${file}: lines were skipped, with any revocations`);
      if (type === 'archived revocation') this.#count('revocation', file, result);
      else this.#count('certificate', file, this.#dryRun?.addCertificate(text, result) ?? result);
      if (revocation) this.#count('revocation', file, { ...result, outcome: revocation });
    }
    this.#batch = [];
    this.#batchLength = 0;
    this.#sent += results.length;
    this.#draw(`certificates processed: ${this.#sent}`);
  }

  /** Returns whether the server accepted it. */
  async #sendCrl(file: string, crl: string): Promise<boolean> {
    const { dryRun } = this.#summary;
    let hasInvalidEntry = false;
    for (let offset = 0; ; ) {
      this.#draw(`CRL entries processed: ${offset}`);
      const input = { crl, offset, dryRun };
      const page = await callRoute(this.#server, 'POST /admin/import/crl', input, 'results');
      if (page.skipped) {
        const { outcome, ...example } = page.skipped;
        this.#summary.add('CRL', outcome, { file, ...example });
        return false;
      }
      if (page.parent) {
        this.#summary.addParentCrl(file, page.parent);
        return true;
      }
      for (const result of page.results) this.#count('revocation', file, result);
      hasInvalidEntry ||= page.results.some(({ outcome }) => outcome === 'invalid');
      if (page.hasHigherNumber) {
        this.#summary.warn(
          `${file} has a higher CRL number than Akamu's CRLs, so clients that have cached it may ignore them; clear those caches`,
        );
      }
      if (page.next === null) {
        this.#issuers.add(page.ca!);
        this.#coverage.addCrl(file, page.ca!, Buffer.from(crl, 'base64'), hasInvalidEntry);
        this.#summary.crls++;
        return true;
      }
      offset = page.next;
    }
  }

  async #sendIndex(
    file: string,
    allLines: readonly string[],
    ca: string | undefined,
  ): Promise<void> {
    const { dryRun, revocations } = this.#summary;
    const importedBefore = revocations.imported;
    for (let at = 0; at < allLines.length; at += IMPORT_PAGE) {
      this.#draw(`index lines processed: ${at}`);
      const lines = allLines.slice(at, at + IMPORT_PAGE);
      const input = { lines, source: file, ca, dryRun };
      const page = await callRoute(this.#server, 'POST /admin/import/index', input, 'results');
      for (const [index, result] of page.results.entries()) {
        const line = lines[index]!;
        this.#countLine(file, line, this.#dryRun?.match(line, result) ?? result);
      }
    }
    const imported = revocations.imported - importedBefore;
    this.#summary.indexFiles.push({ file, lines: allLines.length, imported });
  }

  #countLine(file: string, line: string, result: ImportResult): void {
    const { outcome, ca, ...example } = result;
    if (outcome === 'imported') this.#count('revocation', file, result);
    // Most lines repeat what the certificates and CRLs have said.
    if (outcome === 'imported' || outcome === 'known' || outcome === 'expired') return;
    const [issuer] = this.#issuers.size === 1 ? this.#issuers : [];
    if (outcome === 'unmatched' && this.#revoked.has(`${issuer} ${result.serial}`)) return;
    const isRevoked = isRevokedLine(line);
    const subject = line.split('\t').at(-1)!;
    const type = isRevoked ? 'revocation' : 'index line';
    this.#summary.add(type, outcome, { file, detail: subject, ...example });
    if (isRevoked && outcome === 'mismatch') {
      this.#summary.warn(
        `${file} revokes serial numbers that belong to other certificates here; to compare them, run: akamu cert show SERIAL`,
      );
    }
    if (isRevoked && outcome === 'unmatched') {
      this.#summary.warn(
        `${file} has revocations without a certificate; if it belongs to this CA, run: akamu cert import ${shellWord(file)} --trust-index ${issuer ?? 'CA'}`,
      );
    }
  }

  #count(type: 'certificate' | 'revocation', file: string, result: ImportResult): void {
    const { outcome, ca, ...example } = result;
    const key = `${type} ${ca} ${result.serial}`;
    if (ca !== undefined) this.#issuers.add(ca);
    if (outcome === 'imported' || outcome === 'known') {
      if (type === 'revocation') this.#revoked.add(`${ca} ${result.serial}`);
      if (this.#imported.has(key)) return;
    }
    if (outcome === 'imported') this.#imported.add(key);
    this.#summary.add(type, outcome, { file, ...example });
  }
}
