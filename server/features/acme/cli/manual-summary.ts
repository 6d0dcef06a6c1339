// The summary that `akamu cert sign`, `create` and `renew` print.

import { printableData } from '../../../../io/printable.ts';
import type { Context } from '../../../cli/command.ts';
import { formatDetails, formatTimestamp } from '../../../cli/search-results.ts';
import { warn } from '../../../cli/server-command.ts';
import type { Previewed } from '../api/schemas/manual.ts';
import { shownNames } from '../queries/names.ts';

export type Files = readonly (readonly [what: string, path: string | undefined])[];

/** Warns of what a renewal drops or widens. Other requests have no warnings. */
export function warnOfChanges(
  context: Context,
  { renews }: { readonly renews?: string | undefined },
  { warnings }: Previewed,
): void {
  if (renews !== undefined && warnings === undefined) {
    warn(
      context,
      'this server is too old to report all that a renewal drops; compare the certificates yourself',
    );
  }
  for (const { message, fix } of printableData(warnings ?? [])) {
    warn(context, fix === null ? message : `${message}; ${fix}`);
  }
}

export function summaryOf(
  certificate: Previewed & { readonly serial?: string },
  files: Files = [],
): string {
  const { serial = null, names, ignored, notBeforeMs, notAfterMs, ca, profile } = certificate;
  // An older server does not send these.
  const { subject = [], keyUsages = [], extendedKeyUsages = [], added = [] } = certificate;
  return formatDetails([
    ['serial', serial],
    ['names', shownNames({ names }).join(', ')],
    ['subject', subject.join(', ')],
    ['usages', [...keyUsages, ...extendedKeyUsages].join(', ')],
    ...ignored.map((label, index) => [index === 0 ? 'left out' : '', label] as const),
    ['added', added.join(', ')],
    ['valid', `${formatTimestamp(notBeforeMs)} to ${formatTimestamp(notAfterMs)} UTC`],
    ['key type', certificate.keyType],
    ['ca', ca],
    ['profile', profile],
    ...files.map(([what, path = null]) => [what, path] as const),
  ]);
}
