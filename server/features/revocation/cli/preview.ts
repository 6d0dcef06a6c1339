// Prints the certificates that a command has selected, and the warnings about them.

import { printableData, truncateList } from '../../../../io/printable.ts';
import type { Context } from '../../../cli/command.ts';
import { table } from '../../../cli/search-results.ts';
import { warn } from '../../../cli/server-command.ts';
import { rowOf, TITLES } from '../../certificates/cli/certificates.ts';
import type { CertificateItem } from '../../certificates/queries/certificates.ts';
import { matchKind, PREVIEW, type Warning } from '../selection-warnings.ts';

/** `name` is the filter that may match only in part. */
export function printSelected(context: Context, items: readonly CertificateItem[], name?: string) {
  if (items.length === 0) return;
  const rows = printableData(items.slice(0, PREVIEW)).map((item) => {
    const row = rowOf(item);
    if (name === undefined || item.matchedName) return row;
    return row.with(-1, `${row.at(-1)} (${matchKind(name)})`);
  });
  const rest = items.length > PREVIEW ? [`and ${items.length - PREVIEW} more`] : [];
  context.stderr(`${[...table([TITLES, ...rows]), ...rest].join('\n')}\n`);
}

export function printWarnings(context: Context, warnings: readonly Warning[]): void {
  for (const { missed, ...warning } of printableData(warnings)) {
    const rows = missed && truncateList(table(missed.map(rowOf)), PREVIEW);
    warn(context, { ...warning, ...(rows && { details: rows.map((row) => `  ${row}`) }) });
  }
}
