// `akamu cert import`: sends certificates to the server in batches, and then the CRLs, so that
// their entries find the certificates. A file that cannot be read does not stop the others.
// Invariant: if revocations may have been left behind, there is a warning or an error.

import { statSync } from 'node:fs';
import { IMPORT_PAGE } from '../../../../core/features/revocation/import.ts';
import { FileError, systemError } from '../../../../io/files/operator-file.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import {
  AdminFailure,
  type AdminServer,
  callRoute,
  requireAllowed,
} from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  repeatedOption,
} from '../../../cli/command.ts';
import { withStatusLine } from '../../../cli/progress.ts';
import { findServer, report } from '../../../cli/server-command.ts';
import { MAX_ITEM_LENGTH } from './contract.ts';
import { type Entry, filesBelow, readEntries } from './files.ts';
import type { ImportResult } from './routes.ts';
import { Summary, summaryText } from './summary.ts';

const MAX_BATCH_LENGTH = 2 * 1024 * 1024;

export async function importPaths(values: OptionValues, context: Context): Promise<void> {
  const paths = repeatedOption(values, 'PATH').map((path) => operatorPath(context, path));
  // A mistyped path fails before anything is imported.
  const directories = new Set(paths.filter(isDirectory));
  const server = await findServer(values, context);
  await requireAllowed(server, 'POST', '/admin/import/certs');
  const summary = new Summary(values.has('dry-run'));
  try {
    await withStatusLine(context, async (draw) => {
      const importer = new Importer(server, summary, draw);
      for (const path of paths) {
        await (directories.has(path) ? importer.addDirectory(path) : importer.addFile(path));
      }
      await importer.finish(paths);
    });
  } catch (error) {
    if (!(error instanceof AdminFailure)) throw error;
    throw new AdminFailure(`${error.message}\nThe import did not finish. It is safe to repeat.`);
  }
  report(values, context, summary, summaryText);
  if (summary.failure !== undefined) throw new OperatorError(summary.failure);
}

class Importer {
  readonly #server: AdminServer;
  readonly #summary: Summary;
  readonly #draw: (line: string) => void;
  #batch: (Entry & { readonly file: string })[] = [];
  #batchLength = 0;
  #sent = 0;
  /** The file of each CRL. */
  readonly #crls = new Map<string, string>();
  /** The issuers whose certificates came without their status, until a current CRL is accepted. */
  readonly #issuersWithoutCrl = new Set<string>();
  /** What a dry run would have stored by now, so that it counts duplicates once. */
  readonly #planned = new Set<string>();

  constructor(server: AdminServer, summary: Summary, draw: (line: string) => void) {
    this.#server = server;
    this.#summary = summary;
    this.#draw = draw;
  }

  async addDirectory(directory: string): Promise<void> {
    for (const file of filesBelow(directory)) {
      if (file instanceof FileError) this.#summary.errors.push(file.message);
      else await this.addFile(file, true);
    }
  }

  async addFile(file: string, mayHaveNone = false): Promise<void> {
    try {
      let isEmpty = true;
      for await (const entry of readEntries(file, mayHaveNone)) {
        isEmpty = false;
        if (entry.type === 'CRL') this.#crls.set(entry.text, file);
        else await this.#addCertificate(file, entry);
      }
      if (isEmpty) this.#summary.add('file', 'other-file', { file });
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.#summary.errors.push(error.message);
    }
  }

  /** Sends the rest. `named`: the paths on the command line. */
  async finish(named: readonly string[]): Promise<void> {
    if (this.#batch.length > 0) await this.#sendBatch();
    const accepted = new Set<string>();
    const skipped = new Set<string>();
    for (const [crl, file] of this.#crls) {
      const isAccepted = await this.#sendCrl(file, crl);
      (isAccepted ? accepted : skipped).add(file);
    }
    const { errors, warnings } = this.#summary;
    for (const file of skipped) {
      // A directory or a bundle often includes the root's CRL.
      const isError = named.includes(file) && !accepted.has(file);
      (isError ? errors : warnings).push(`${file}: a CRL was skipped, with all its revocations`);
    }
    for (const ca of this.#issuersWithoutCrl) {
      warnings.push(
        `found no current, full CRL of CA "${ca}"; unless you import one, revoked certificates may count as valid`,
      );
    }
  }

  async #addCertificate(file: string, { type, text }: Entry): Promise<void> {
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
      const { file, type } = this.#batch[index]!;
      const isStored = result.outcome === 'imported' || result.outcome === 'known';
      if (isStored && type === 'certificate') this.#issuersWithoutCrl.add(result.ca!);
      if (type === 'archive line' && result.ca === undefined)
        this.#summary.warn(`${file}: certificates were skipped, with any revocations`);
      this.#count('certificate', file, result);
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
    for (let offset = 0; ; ) {
      this.#draw(`CRL entries processed: ${offset}`);
      const input = { crl, offset, dryRun };
      const page = await callRoute(this.#server, 'POST /admin/import/crl', input, 'results');
      if (page.skipped) {
        this.#count('CRL', file, page.skipped);
        return false;
      }
      if (page.isCurrent) this.#issuersWithoutCrl.delete(page.ca!);
      else this.#summary.warn(`${file} is an expired or delta CRL, so it may omit revocations`);
      for (const result of page.results) this.#count('revocation', file, result);
      if (page.hasHigherNumber) {
        this.#summary.warn(
          `${file} has a higher CRL number than Akamu's CRLs, so clients that have cached it may ignore them; clear those caches`,
        );
      }
      if (page.next === null) break;
      offset = page.next;
    }
    this.#summary.crls++;
    return true;
  }

  #count(type: 'certificate' | 'revocation' | 'CRL', file: string, result: ImportResult): void {
    const { outcome, ca, ...example } = result;
    const key = `${type} ${ca} ${result.serial}`;
    const isPlanned = this.#summary.dryRun && outcome === 'imported';
    const isDuplicate = isPlanned && this.#planned.has(key);
    if (isPlanned) this.#planned.add(key);
    this.#summary.add(type, isDuplicate ? 'known' : outcome, { file, ...example });
  }
}

function isDirectory(path: string): boolean {
  try {
    return path !== '-' && statSync(path).isDirectory();
  } catch (error) {
    throw systemError(path, error as NodeJS.ErrnoException);
  }
}
