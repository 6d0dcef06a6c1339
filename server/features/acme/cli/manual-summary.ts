// The summary that `akamu cert sign`, `create` and `renew` print.

import { formatDetails, formatTimestamp } from '../../../cli/search-results.ts';
import type { Previewed } from '../api/schemas/manual.ts';
import { shownNames } from '../queries/names.ts';

export type Files = readonly (readonly [what: string, path: string | undefined])[];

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
