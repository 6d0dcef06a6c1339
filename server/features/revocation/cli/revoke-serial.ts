// `akamu revoke --without-certificate`, and the advice that leads to it.
// Invariant: the number is sent as given. It is never completed, and never read from a file.

import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import { SERIAL_DIGITS, serialOf } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { printableData, quote, truncateList } from '../../../../io/printable.ts';
import { type AdminServer, callRoute, ignoring } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { fetchFound } from '../../../cli/search-results.ts';
import { warn } from '../../../cli/server-command.ts';
import { fetchCas } from '../../ca/cli/exposed-keys.ts';
import { isIssuedBy, type Query } from '../../certificates/cli/filters.ts';
import { mayMeanFile } from '../../certificates/cli/serial.ts';
import { PREVIEW } from './selection.ts';

export async function revokeWithoutCertificate(
  server: AdminServer,
  values: OptionValues,
  context: Context,
  reason: number,
) {
  const text = textOption(values, 'SERIAL')!;
  const serial = serialOf(text);
  const ca = textOption(values, 'ca');
  if (serial === undefined)
    throw new UsageError('--without-certificate needs a serial number in hex, not a file');
  if (mayMeanFile(text, operatorPath(context, text)))
    throw new UsageError({
      problem: `${quote(text)} is also a file`,
      fix: `give 0x${serial} for the serial number`,
    });
  if (ca === undefined)
    throw new UsageError({
      problem: '--without-certificate needs --ca',
      fix: 'find the ID with',
      command: 'akamu ca show',
    });
  const input = { ca, serial, reason, force: values.has('force') };
  const revoked = await callRoute(server, 'POST /admin/revoke-serial', input, 'serial');
  if (!revoked.withoutCertificate) return revoked;
  if (revoked.changed && revoked.names.length === 0 && !input.force)
    warn(context, {
      problem: 'no certificate or line of index.txt confirms this number',
      fix: 'check it for typos',
    });
  if (reason === REVOCATION_REASONS.keyCompromise)
    warn(context, 'the key is not blocked unless you import the certificate');
  return revoked;
}

/** A line to append to the error about a serial number that is not stored. */
export async function lostFileAdvice(server: AdminServer, serial: string, reason: number) {
  const [only, ...others] = await fetchCas(server);
  const ca = only && others.length === 0 ? only.id : 'CA';
  const command = lostFileCommand(serial.length === SERIAL_DIGITS ? 'SERIAL' : serial, ca, reason);
  return `\nIf the certificate is lost, an administrator with its full number can run: ${command}`;
}

/** A revocation by name cannot select the certificates that only an imported index.txt lists. */
export async function warnOfLostFiles(
  server: AdminServer,
  context: Context,
  query: Query,
  reason: number,
): Promise<void> {
  const name = query.exactName ?? query.name;
  if (name === undefined) return;
  const lost = (await fetchLines(server, name)).filter(({ ca, certificate }) => {
    return certificate !== 'valid' && (ca === null || isIssuedBy(query.ca, ca));
  });
  if (lost.length === 0) return;
  const rows = printableData(lost).map(({ serial, subject, ca }) => {
    return `${subject}\n    ${lostFileCommand(serial, ca ?? 'CA', reason)}`;
  });
  const problem = `not selected: ${pluralize(lost.length, 'certificate')} with this name that only index.txt lists`;
  const list = truncateList(rows, PREVIEW).join('\n  ');
  warn(context, {
    problem,
    fix: 'check the subject, and revoke by serial number:',
    details: [`  ${list}`],
  });
}

export function lostFileCommand(serial: string, ca: string, reason: number): string {
  const why = reason === REVOCATION_REASONS.unspecified ? '' : ` --reason ${reasonName(reason)}`;
  return `akamu revoke ${serial} --without-certificate --ca ${ca}${why}`;
}

async function fetchLines(server: AdminServer, exactName: string) {
  const request = fetchFound(server, 'GET /admin/import/lines', { exactName }, Infinity);
  // An operator who is limited to some CAs may not read them, and an older server has none.
  return (await request.catch(ignoring(403, 404)))?.items ?? [];
}
