// Sends email through the operator's SMTP server. Invariant: a password is sent in cleartext only
// to loopback, and a mail's content can never cause a file or URL to be read.

import type { SendMailOptions, Transporter } from 'nodemailer';
import { isLoopbackHost } from './own-addresses.ts';

const TIMEOUT_MS = 15_000;

export type Mail = Pick<
  SendMailOptions,
  'from' | 'to' | 'replyTo' | 'subject' | 'text' | 'messageId' | 'headers'
>;

/** Resolves once the server has accepted the mail. `started` receives a handle to abort it. */
export async function sendMail(
  smtpUrl: string,
  mail: Mail,
  started: (transport: { readonly destroy: () => void }) => void = () => {},
): Promise<void> {
  const { username, protocol, hostname } = new URL(smtpUrl);
  // Loaded on first use, because most servers never send mail.
  const { createTransport } = await import('nodemailer');
  const transport: Transporter = createTransport({
    url: smtpUrl,
    ...{ connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS },
    requireTLS: protocol === 'smtp:' && username !== '' && !isLoopbackHost(hostname),
    ...{ disableFileAccess: true, disableUrlAccess: true },
  });
  started({ destroy: () => transport.close() });
  try {
    await transport.sendMail(mail);
  } finally {
    transport.close();
  }
}
