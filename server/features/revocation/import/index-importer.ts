// Sends an index.txt to the server, and reports the lines that it could not apply.
// Invariant: nothing is applied from a parent CA's index, whose serial numbers often equal ours.

import { shellWord } from '../../../../io/printable.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { BATCH_ITEMS } from './contract.ts';
import type { DryRun } from './dry-run.ts';
import { isRevokedLine, parseIndexLine } from './index-file.ts';
import type { ImportResult } from './schemas.ts';
import type { Tally } from './tally.ts';

type Row = { readonly line: string; readonly result: ImportResult };

export class IndexImporter {
  readonly #server: AdminServer;
  readonly #tally: Tally;
  readonly #draw: (line: string) => void;
  readonly #dryRun: DryRun | undefined;

  constructor(server: AdminServer, tally: Tally, draw: (line: string) => void, dryRun?: DryRun) {
    this.#server = server;
    this.#tally = tally;
    this.#draw = draw;
    this.#dryRun = dryRun;
  }

  /** `ca` is the issuer that the operator has named for the lines without a certificate. */
  async send(file: string, lines: readonly string[], ca: string | undefined): Promise<void> {
    const { summary } = this.#tally;
    const plan = await this.#post(file, lines, ca, true);
    if (plan.some(({ result }) => result.outcome === 'parent-index')) {
      if (ca !== undefined) summary.errors.push(`${file} belongs to a parent CA, not to CA ${ca}`);
      this.#reportParent(file, plan);
      return;
    }
    const importedBefore = summary.revocations.imported;
    const kept: Row[] = [];
    for (const { line, result } of plan) {
      const row = { line, result: this.#dryRun?.match(line, result) ?? result };
      if (!this.#isReleased(row)) kept.push(row);
      else summary.add('revocation', 'released', exampleOf(file, line, result.serial));
    }
    const texts = kept.map(({ line }) => line);
    const rows = this.#dryRun ? kept : await this.#post(file, texts, ca, false);
    for (const row of rows) this.#report(file, row);
    const imported = summary.revocations.imported - importedBefore;
    summary.indexFiles.push({ file, lines: lines.length, imported });
  }

  /** The file may be older than a CRL. */
  #isReleased({ line, result: { ca, isHold } }: Row): boolean {
    if (!isHold) return false;
    const { serial, revocation } = parseIndexLine(line);
    return this.#tally.isReleased(ca!, serial, { thisUpdateMs: revocation!.atMs });
  }

  async #post(source: string, all: readonly string[], ca: string | undefined, dryRun: boolean) {
    const rows: Row[] = [];
    while (rows.length < all.length) {
      this.#draw(`index lines ${dryRun ? 'checked' : 'processed'}: ${rows.length}`);
      const lines = all.slice(rows.length, rows.length + BATCH_ITEMS);
      const input = { lines, source, ca, dryRun };
      const page = await callRoute(this.#server, 'POST /admin/import/index', input, 'results');
      rows.push(...lines.map((line, index) => ({ line, result: page.results[index]! })));
    }
    return rows;
  }

  #report(file: string, row: Row): void {
    const { summary, issuers } = this.#tally;
    const { outcome, serial, detail } = row.result;
    if (outcome === 'imported') this.#tally.count('revocation', file, row.result);
    // Most lines repeat what the certificates and CRLs have said.
    if (outcome === 'imported' || outcome === 'known' || outcome === 'expired') return;
    const [issuer] = issuers.size === 1 ? issuers : [];
    if (outcome === 'unmatched' && issuer && this.#tally.isRevoked(issuer, serial!)) return;
    const isRevoked = isRevokedLine(row.line);
    summary.add(
      isRevoked ? 'revocation' : 'index line',
      outcome,
      exampleOf(file, row.line, serial, detail),
    );
    if (!isRevoked && outcome === 'unmatched' && !this.#dryRun) {
      summary.warn({
        problem: `${file} lists valid certificates whose files were not imported`,
        fix: 'to review them, run',
        command: 'akamu cert vouch --index-lines --dry-run',
      });
    }
    if (isRevoked && outcome === 'mismatch') {
      summary.warn({
        problem: `${file} revokes serial numbers that belong to other certificates here`,
        fix: 'to compare them, run',
        command: 'akamu cert show SERIAL',
      });
    }
    if (isRevoked && outcome === 'unmatched') {
      summary.warn({
        problem: `${file} has revocations without a certificate`,
        fix: 'if it belongs to this CA, run',
        command: `akamu cert import ${shellWord(file)} --trust-index ${issuer ?? 'CA'}`,
      });
    }
  }

  /** Only the parent's key can put these revocations on its CRL. */
  #reportParent(file: string, rows: readonly Row[]): void {
    const { summary, revokedByParents } = this.#tally;
    summary.add('file', 'parent-index', { file });
    for (const row of rows.filter(({ line }) => isRevokedLine(line))) {
      const { outcome, serial } = row.result;
      if (outcome === 'expired' || revokedByParents.has(serial ?? '')) continue;
      summary.add('revocation', 'parent-index', exampleOf(file, row.line, serial));
      summary.warn({
        problem: `${file} has revocations that no CRL in this import lists`,
        fix: 'sign a fresh CRL with that parent CA, and import it',
      });
      if (outcome === 'parent-index') {
        summary.errors.push({
          problem: `${file} revokes ${serial}, which is in this CA's own chain`,
          fix: 'replace it with',
          command: 'akamu ca renew --new-key',
        });
      }
    }
  }
}

function exampleOf(file: string, line: string, serial?: string, detail?: string) {
  const subject = line.split('\t').at(-1)!;
  return { file, ...(serial && { serial }), detail: detail ? `${subject} (${detail})` : subject };
}
