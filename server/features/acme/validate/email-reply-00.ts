// The email-reply-00 challenge (RFC 8823 §3.1): sends the challenge email.
// Invariant: the recipient address is the only part that the client controls.
// Never here: the reply (mail-reply.ts), rate limits (core/features/acme/orders/rules.ts).

import { createHash } from 'node:crypto';
import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import { domainOf } from '../../../../core/lib/names/mail-address.ts';
import type { Attempt } from './attempt.ts';
import { failed, quoted, refused } from './failure.ts';
import { MailError, type SmtpServer, sendMail } from './mailer.ts';

/** The settings for outgoing mail. */
export interface MailTransport {
  readonly server: SmtpServer;
  /** Receives failures that only the operator can fix. */
  readonly report: (reason: string) => void;
  readonly from: string;
  /** The address for replies, if it is not the sender's. */
  readonly replyTo?: string;
}

/** The same on every node, so that a mail that is sent twice is shown only once. */
export function messageIdOf(token: string, from: string): string {
  const digest = createHash('sha256').update(token).digest('hex').slice(0, 32);
  return `<${digest}@${domainOf(from)}>`;
}

/** Resolves once the mail server has accepted the mail; rejects with a ProbeFailure. */
export async function sendEmailChallenge(
  { mailTransport }: { readonly mailTransport?: MailTransport },
  attempt: Attempt,
  { identifier, mailToken, accountUrl }: ValidationRequest,
): Promise<void> {
  if (mailTransport === undefined || mailToken === undefined) {
    throw refused(
      'serverInternal',
      'this node is not configured to send email; see [email_challenge]',
    );
  }
  const { server, report, from, replyTo } = mailTransport;
  const to = identifier.value;
  attempt.begin('connection', `sending the email for ${to} to the mail server`);
  const mail = {
    from,
    to,
    ...(replyTo !== undefined && { replyTo }),
    subject: `ACME: ${mailToken}`,
    text: textFor(to, new URL(accountUrl).host, mailToken),
    messageId: messageIdOf(mailToken, from),
    headers: { 'Auto-Submitted': 'auto-generated; type=acme' },
  };
  try {
    await sendMail(server, mail, (transport) => attempt.own(transport));
  } catch (error) {
    if (!(error instanceof MailError)) throw error;
    const detail = `the mail server did not accept the email for ${to}`;
    if (error.kind === 'recipient') {
      throw refused('rejectedIdentifier', `${detail}: ${quoted(error.message)}`);
    }
    report(error.message);
    if (error.kind === 'connection') throw failed('connection', `${detail}: ${error.message}`);
    throw failed('serverInternal', `${detail}; the CA's operator must fix its mail settings`);
  }
}

/** The body, for people whose mail client does not handle the challenge automatically. */
function textFor(address: string, server: string, token: string): string {
  return `Someone requested a certificate for ${address} from ${server}.

If this wasn't you, ignore this email. No certificate is issued unless
you reply.

If it was you, your email client may reply automatically. Otherwise,
enter this token in the program you used to request the certificate:

${token}

The program prints a few lines that start with "BEGIN ACME RESPONSE".
Reply to this email with those lines, and do not change the subject.
`;
}
