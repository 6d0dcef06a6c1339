// `akamu revoke`. Invariant: arguments are validated before the server is called, and repeating
// the command is not an error.

import { existsSync } from 'node:fs';
import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import type { Api } from '../../../api/route.ts';
import { AdminFailure, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { alreadySuffix, findServer, report } from '../../../cli/server-command.ts';
import { serialFrom } from '../../acme/cli/serial.ts';
import { shownNames } from '../../acme/queries/names.ts';
import { parseReason } from '../../ca/cli/reason.ts';
import { SERIAL_DIGITS, serialDigits, serialOf } from '../../ca/cli/serial.ts';
import { refuseSubordinate } from '../../ca/cli/subordinate-serial.ts';
import { ensureStored } from '../import/certificate-file.ts';

type Revoked = Api['POST /admin/revoke']['response'];

/** This CA's serial numbers have 32 digits, or fewer if leading zeros were dropped. */
const MIN_FULL_SERIAL_DIGITS = 28;

export async function revokeCertificate(values: OptionValues, context: Context): Promise<void> {
  const text = textOption(values, 'SERIAL')!;
  const given = serialOf(text);
  const reason = parseReason(textOption(values, 'reason') ?? 'unspecified');
  const file = operatorPath(context, text);
  if (given === undefined && !/[./]|^-$/.test(text) && !existsSync(file)) {
    throw new UsageError(
      'SERIAL must be a hex number of at most 20 bytes; find it with akamu ' +
        'cert list or openssl x509 -serial, or give a certificate file',
    );
  }
  if (typeof reason === 'string') throw new UsageError(reason);
  const config = await findServer(values, context);
  const digits = given === undefined ? '' : serialDigits(text);
  const isPart = digits.length >= SERIAL_DIGITS && digits.length < MIN_FULL_SERIAL_DIGITS;
  const serial =
    (isPart ? await serialFrom(config, digits) : undefined) ??
    given ??
    (await ensureStored(config, file));
  const answer = await callRoute(config, 'POST /admin/revoke', { serial, reason }, 'serial').catch(
    async (error: unknown) => {
      const isUnknown = error instanceof AdminFailure && error.status === 404;
      if (isUnknown) await refuseSubordinate(config, digits);
      if (!isUnknown || digits.length >= SERIAL_DIGITS) throw error;
      const fix = `give at least its first ${SERIAL_DIGITS} digits, as shown by akamu cert list`;
      throw new AdminFailure(`certificate not found; ${fix}`);
    },
  );
  report(values, context, answer, revokedText);
}

function revokedText(revoked: Revoked): string {
  const { serial, reason, revokedMs, changed } = revoked;
  const name = reasonName(reason) ?? reason;
  const since = revokedMs === null ? '' : ` as of ${new Date(revokedMs).toISOString()}`;
  return `${serial} (${shownNames(revoked).join(', ')}) is revoked${since}, reason ${name}${alreadySuffix(changed)}`;
}
