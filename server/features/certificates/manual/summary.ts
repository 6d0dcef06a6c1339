// The summary and the warnings that `akamu cert sign`, `create` and `renew` print.

import { isOperatorManaged } from '../../../../core/features/acme/records/same-holder.ts';
import { explanationText } from '../../../../core/lib/explanation.ts';
import { DAY_MS, formatOffset } from '../../../../core/lib/time.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { formatMinute, printableData } from '../../../../io/printable.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { formatDetails } from '../../../cli/search-results.ts';
import { note, warn, warnIfGiven } from '../../../cli/server-command.ts';
import { shownNames } from '../queries/names.ts';
import { type Output, writesTo } from './files/output.ts';
import type { Previewed } from './schemas.ts';

export type Files = readonly (readonly [what: string, path: string | undefined])[];

/** The certificate that a renewal replaces. */
export interface Predecessor {
  readonly old: Certificate;
  readonly account: string;
  /** The file that the operator named, if any. */
  readonly file: string | undefined;
}

/** Warns where a certificate, or its preview, may differ from what the operator expects. */
export function reportSurprises(
  values: OptionValues,
  context: Context,
  certificate: Previewed,
  output: Output | undefined,
  renewal: Predecessor | undefined,
): void {
  if (certificate.subject.every((field) => !field.startsWith('CN '))) {
    const reason = "the profile or the CA's name constraints rule out a common name";
    warnIfGiven(values, context, ['common-name'], reason);
  }
  if (renewal === undefined) return;
  warnOfChanges(context, certificate);
  if (!isOperatorManaged(renewal.account)) {
    const problem = 'the old certificate belongs to a client, so it still counts as unrenewed';
    warn(context, { problem, fix: 'have that client renew it, or revoke it once it is unused' });
  }
  if (!values.has('days')) warnOfLifetime(context, renewal.old, certificate);
  reportUnchangedFile(values, context, renewal, output);
}

export function summaryOf(
  certificate: Previewed & { readonly serial?: string },
  files: Files = [],
): string {
  const { serial = null, names, ignored, notBeforeMs, notAfterMs, ca, profile } = certificate;
  const { subject, keyUsages, extendedKeyUsages, added = [] } = certificate;
  return formatDetails([
    ['serial', serial],
    ['names', shownNames({ names }).join(', ')],
    ['subject', subject.join(', ')],
    ['usages', [...keyUsages, ...extendedKeyUsages].join(', ')],
    ...ignored.map((label, index) => [index === 0 ? 'left out' : '', label] as const),
    ['added', added.join(', ')],
    ['valid', `${formatMinute(notBeforeMs)} to ${formatMinute(notAfterMs)} UTC`],
    ['key type', certificate.keyType],
    ['ca', ca],
    ['profile', profile],
    ...files.map(([what, path = null]) => [what, path] as const),
  ]);
}

/** Warns of what a renewal drops or widens. */
function warnOfChanges(context: Context, { warnings }: Previewed): void {
  for (const { message, fix } of printableData(warnings ?? [])) {
    warn(context, fix === null ? message : { problem: message, fix });
  }
}

/** A renewal gets the profile's lifetime, even if --days had shortened the old one. */
function warnOfLifetime(context: Context, old: Certificate, renewed: Previewed): void {
  const oldLifetimeMs = old.notAfterMs - old.notBeforeMs;
  const lifetimeMs = renewed.notAfterMs - renewed.notBeforeMs;
  const oldDays = Math.max(1, Math.round(oldLifetimeMs / DAY_MS));
  if (lifetimeMs <= 2 * oldDays * DAY_MS) return;
  warn(context, {
    problem: `the renewal is valid for ${formatOffset(lifetimeMs)} instead of ${formatOffset(oldLifetimeMs)}`,
    fix: `to keep it short, renew with --days ${oldDays}`,
  });
}

/** An operator who chose another file with --out expects this, and gets only a note. */
function reportUnchangedFile(
  values: OptionValues,
  context: Context,
  { file, account }: Predecessor,
  output: Output | undefined,
): void {
  if (file === undefined || (output && writesTo(output, file))) return;
  // A renewal by hand never counts for an ACME client's certificate.
  const risk = isOperatorManaged(account)
    ? ', whose certificate then no longer counts as expiring'
    : '';
  const message = {
    problem: `the renewal does not change ${file}${risk}`,
    fix: 'install the new certificate wherever the old one is in use',
  };
  if (values.has('out')) note(context, `note: ${explanationText(message)}`);
  else warn(context, message);
}
