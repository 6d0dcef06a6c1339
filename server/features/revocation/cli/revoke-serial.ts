// `akamu revoke --without-certificate`, and the advice that leads to it.
// Invariant: the number is sent as given. It is never completed, and never read from a file.

import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import { serialOf } from '../../../../core/lib/serial.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { quote } from '../../../../io/printable.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { findServer, warn } from '../../../cli/server-command.ts';
import { mayMeanFile } from '../../acme/cli/serial.ts';
import { fetchCas } from '../../ca/cli/exposed-keys.ts';

export async function revokeWithoutCertificate(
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
    throw new UsageError(`${quote(text)} is also a file; give 0x${serial} for the serial number`);
  if (ca === undefined)
    throw new UsageError('--without-certificate needs --ca; find the ID with: akamu ca show');
  const server = await findServer(values, context);
  const input = { ca, serial, reason, force: values.has('force') };
  const revoked = await callRoute(server, 'POST /admin/revoke-serial', input, 'serial');
  if (revoked.withoutCertificate && reason === REVOCATION_REASONS.keyCompromise)
    warn(context, 'the key is not blocked unless you import the certificate');
  return revoked;
}

/** A line to append to the error about a serial number that is not stored. */
export async function lostFileAdvice(server: AdminServer, serial: string, reason: number) {
  const [only, ...others] = await fetchCas(server);
  const ca = only && others.length === 0 ? only.id : 'CA';
  const why = reason === REVOCATION_REASONS.unspecified ? '' : ` --reason ${reasonName(reason)}`;
  const options = `--without-certificate --ca ${ca}${why}`;
  return `\nIf this is the full number of a lost certificate, an administrator can run: akamu revoke ${serial} ${options}`;
}
