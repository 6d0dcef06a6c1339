// Counts what an import has done, and formats it. `--json` prints the public members.

import { isDeepStrictEqual } from 'node:util';
import { type Explained, explanationText } from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { formatSecond, truncateList } from '../../../../io/printable.ts';
import { SKIP_REASONS } from './contract.ts';
import { type IssuerCoverage, uncoveredText } from './coverage-counts.ts';
import type { ImportResult, ParentCrlResult } from './schemas.ts';

const REASONS = { ...SKIP_REASONS, 'other-file': 'no certificate or CRL in PEM or DER' };
/** For each reason: how many examples are kept, and how many of those are printed as text. */
const MAX_EXAMPLES = 1000;
const SHOWN_EXAMPLES = 5;
const FAILURES: readonly Reason[] = ['invalid', 'serial-taken', 'refused'];

type Reason = keyof typeof REASONS;
type Example = { readonly file: string } & Pick<ImportResult, 'serial' | 'detail'>;

interface SkippedGroup {
  readonly type: 'certificate' | 'revocation' | 'CRL' | 'index line' | 'file';
  readonly reason: Reason;
  count: number;
  readonly examples: Example[];
}

export class Summary {
  readonly dryRun: boolean;
  readonly certificates = { imported: 0, known: 0 };
  readonly revocations = { imported: 0, known: 0 };
  /** The number of new revocations that were holds. */
  holds = 0;
  /** The number of CRLs that were accepted. */
  crls = 0;
  /** `caveat` says why a CRL vouches for no certificate that it does not list. */
  readonly crlFiles: { file: string; signedMs: number; caveat?: string }[] = [];
  readonly parentCrls: { file: string; issuer: string }[] = [];
  readonly indexFiles: { file: string; lines: number; imported: number }[] = [];
  readonly coverage: IssuerCoverage[] = [];
  readonly skipped: SkippedGroup[] = [];
  readonly warnings: Explained[] = [];
  readonly errors: Explained[] = [];

  constructor(dryRun: boolean) {
    this.dryRun = dryRun;
  }

  add(
    type: SkippedGroup['type'],
    outcome: ImportResult['outcome'] | Reason,
    example: Example,
  ): void {
    if (outcome === 'imported' || outcome === 'known') {
      (type === 'certificate' ? this.certificates : this.revocations)[outcome]++;
      return;
    }
    let group = this.skipped.find((each) => each.type === type && each.reason === outcome);
    if (group === undefined) {
      group = { type, reason: outcome, count: 0, examples: [] };
      this.skipped.push(group);
    }
    if (group.count++ < MAX_EXAMPLES) group.examples.push(example);
  }

  addParentCrl(file: string, { issuer, imported, warnings }: ParentCrlResult): void {
    this.crls++;
    this.parentCrls.push({ file, issuer });
    this.revocations.imported += imported;
    for (const warning of warnings) this.warn(`${file}: ${warning}`);
  }

  warn(warning: Explained): void {
    if (!this.warnings.some((each) => isDeepStrictEqual(each, warning)))
      this.warnings.push(warning);
  }

  /** With --json, each warning and error is one string. */
  toJSON(): object {
    return {
      ...this,
      warnings: this.warnings.map(explanationText),
      errors: this.errors.map(explanationText),
    };
  }

  /** Why the command has failed, if it has. An old CA's directory always has something to skip. */
  get failure(): Explained | undefined {
    const has = (wanted: Reason) => this.skipped.some(({ reason }) => reason === wanted);
    if (this.errors.length > 0 || FAILURES.some(has)) {
      return 'some of the input could not be imported';
    }
    const counts = [this.certificates, this.revocations].flatMap(Object.values);
    const hasInput = [...counts, this.crls, this.indexFiles.length].some((count) => count > 0);
    if (hasInput || has('expired')) return undefined;
    const problem = 'found nothing to import';
    return has('other-issuer')
      ? { problem, fix: 'compare the issuer with', command: 'akamu ca show' }
      : problem;
  }
}

export function summaryText(summary: Summary): string {
  const { dryRun, certificates, revocations, holds, skipped } = summary;
  const counts = (outcome: 'imported' | 'known'): string =>
    `${pluralize(certificates[outcome], 'certificate')} and ${pluralize(revocations[outcome], 'revocation')}`;
  const held = `${pluralize(holds, 'certificate')} that the old CA had on hold`;
  return [
    `${dryRun ? 'would import' : 'imported'} ${counts('imported')}`,
    ...(holds > 0
      ? [`${dryRun ? 'would permanently revoke' : 'permanently revoked'} ${held}`]
      : []),
    ...(certificates.known + revocations.known > 0 ? [`already had ${counts('known')}`] : []),
    ...truncateList(sourceLines(summary), SHOWN_EXAMPLES),
    ...summary.coverage.flatMap((issuer) => coverageLines(issuer, dryRun)),
    ...skipped.flatMap(skippedLines),
  ].join('\n');
}

function sourceLines({ crlFiles, parentCrls, indexFiles }: Summary): readonly string[] {
  return [
    ...indexFiles.map(({ file, lines, imported }) => {
      return `read ${file}: ${pluralize(lines, 'line')}, ${pluralize(imported, 'new revocation')}`;
    }),
    ...crlFiles.map(({ file, signedMs, caveat }) => {
      const note =
        caveat === undefined ? '' : `; it vouches for no other certificate, because ${caveat}`;
      return `read ${file}: revocations as of ${formatSecond(signedMs)}${note}`;
    }),
    ...parentCrls.map(({ file, issuer }) => `read ${file}: the CRL of the parent ${issuer}`),
  ];
}

function coverageLines(issuer: IssuerCoverage, dryRun: boolean): readonly string[] {
  const { ca, covered, asOfMs, vouched } = issuer;
  const details = [
    ...(asOfMs === null
      ? []
      : [`${pluralize(covered, 'certificate')}: not revoked as of ${formatSecond(asOfMs)}`]),
    ...(vouched === 0 ? [] : [`${pluralize(vouched, 'certificate')}: vouched for`]),
    ...(uncoveredText(issuer)?.details ?? []),
  ];
  return [
    `evidence ${dryRun ? 'in these files for the new' : 'for the imported'} certificates of CA "${ca}":`,
    ...details.map((each) => `  ${each}`),
  ];
}

function skippedLines({ type, reason, count, examples }: SkippedGroup): readonly string[] {
  const shown = examples.slice(0, SHOWN_EXAMPLES).map(({ file, serial, detail }) => {
    return `  ${[file, serial, detail].filter(Boolean).join(': ')}`;
  });
  return [
    `skipped ${pluralize(count, type)}: ${REASONS[reason]}`,
    ...shown,
    ...(count > shown.length ? [`  and ${count - shown.length} more`] : []),
  ];
}
