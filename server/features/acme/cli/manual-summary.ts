// The summary that `akamu cert sign`, `create` and `renew` print.

import { formatOffset } from '../../../../core/lib/time.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { printableData } from '../../../../io/printable.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { messageText } from '../../../cli/layout.ts';
import { formatDetails, formatTimestamp } from '../../../cli/search-results.ts';
import { warn } from '../../../cli/server-command.ts';
import type { Previewed } from '../api/schemas/manual.ts';
import { shownNames } from '../queries/names.ts';

export type Files = readonly (readonly [what: string, path: string | undefined])[];

/** Warns of what a renewal drops or widens. The lifetime is the profile's, so it gets only a note. */
export function reportChanges(
  values: OptionValues,
  context: Context,
  old: Certificate,
  { warnings, notBeforeMs, notAfterMs }: Previewed,
): void {
  if (warnings === undefined) {
    warn(context, {
      problem: 'this server is too old to report all that a renewal drops',
      fix: 'compare the certificates yourself',
    });
  }
  for (const { message, fix } of printableData(warnings ?? [])) {
    warn(context, fix === null ? message : { problem: message, fix });
  }
  const oldLifetimeMs = old.notAfterMs - old.notBeforeMs;
  const lifetimeMs = notAfterMs - notBeforeMs;
  if (lifetimeMs > 2 * oldLifetimeMs && !values.has('days')) {
    const note = `note: the renewal is valid for ${formatOffset(lifetimeMs)} instead of ${formatOffset(oldLifetimeMs)}; --days limits that`;
    context.stderr(messageText(note, context.widths?.stderr));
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
