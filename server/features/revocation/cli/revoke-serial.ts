// `akamu revoke --without-certificate`, and the advice that leads to it.
// Invariant: the number is sent as given. It is never completed, and never read from a file.

import { SERIAL_DIGITS, serialOf } from '../../../../core/lib/serial.ts';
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
import { warn } from '../../../cli/server-command.ts';
import { fetchCas } from '../../ca/cli/exposed-keys.ts';
import { mayMeanFile } from '../../certificates/cli/serial.ts';
import { lostFileCommand } from '../selection-warnings.ts';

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
