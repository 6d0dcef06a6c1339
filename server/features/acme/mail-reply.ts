// `akamu mail-reply`: run by a mail server for each reply to a challenge email (RFC 8823).
// Invariant: the exit code says only whether the mail server should retry. An invalid reply is not
// bounced, because the bounce would go to a sender address that may be forged.

import { FileError, readFileBytes } from '../../../io/files/operator-file.ts';
import { AdminFailure, callRoute } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  InvalidConfig,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import { reportFailure } from '../../cli/run.ts';
import { findServer, show } from '../../cli/server-command.ts';

/** EX_TEMPFAIL of sysexits.h: Postfix, Exim and others keep the mail, and run this again. */
const LATER = 75;

export async function handOverReply(values: OptionValues, context: Context): Promise<ExitCode> {
  const bytes = mailIn(textOption(values, 'FILE')!, context);
  if (typeof bytes === 'number') return bytes;
  try {
    const server = await findServer(values, context);
    const mail = Buffer.from(bytes).toString('base64');
    const response = await callRoute(server, 'POST /admin/mail-replies', { mail }, 'proven');
    show(values, context, response, ({ proven, detail }) => {
      return `${proven ? 'accepted' : 'rejected'}: ${detail}\n`;
    });
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminFailure || error instanceof InvalidConfig)) throw error;
    reportFailure(['mail-reply'], error, context);
    return LATER;
  }
}

/** The message, or an exit code. Retrying does not help if it is too large to be a reply. */
function mailIn(file: string, context: Context): Uint8Array | ExitCode {
  try {
    return readFileBytes(file);
  } catch (error) {
    if (file !== '-' || !(error instanceof FileError)) throw error;
    reportFailure(['mail-reply'], `the email ${error.reason}`, context);
    return error.code === undefined ? EXIT.ok : LATER;
  }
}
