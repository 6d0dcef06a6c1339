// `akamu mail-reply`: run by a mail server for each reply to a challenge email (RFC 8823).
// Invariant: the exit code says only whether the mail server should retry. An invalid reply is not
// bounced, because the bounce would go to a sender address that may be forged.

import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { askAdmin } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { read, show, withConfig } from '../../../cli/server-command.ts';

/** EX_TEMPFAIL of sysexits.h: Postfix, Exim and others keep the mail, and run this again. */
const LATER = 75;

interface Judgement {
  readonly proven: boolean;
  readonly detail: string;
}

export async function handOverReply(values: OptionValues, context: Context): Promise<ExitCode> {
  const bytes = mailIn(textOption(values, 'FILE')!, context);
  if (typeof bytes === 'number') return bytes;
  const code = await withConfig('akamu mail-reply', values, context, async (server) => {
    const mail = Buffer.from(bytes).toString('base64');
    const answer = await askAdmin(server, 'POST', '/admin/mail-replies', { mail });
    show(values, context, read<Judgement>(answer, 'proven'), ({ proven, detail }) => {
      return `${proven ? 'accepted' : 'rejected'}: ${detail}\n`;
    });
  });
  return code === EXIT.ok ? code : LATER;
}

/** The message, or an exit code. Retrying does not help if it is too large to be a reply. */
function mailIn(file: string, context: Context): Uint8Array | ExitCode {
  try {
    return readFileBytes(file);
  } catch (error) {
    if (file !== '-' || !(error instanceof FileError)) throw error;
    context.tell(`akamu mail-reply: the email ${error.complaint}\n`);
    return error.code === undefined ? EXIT.ok : LATER;
  }
}
