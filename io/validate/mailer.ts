// Hands mails to the mail server of the operator. Invariant: a password goes in clear to this machine
// alone; nothing in a mail names a file or a URL that is read.

import type { SendMailOptions, Transporter } from 'nodemailer';
import { isLoopbackHost } from './own-addresses.ts';

const TIMEOUT_MS = 15_000;

export type Mail = Pick<
  SendMailOptions,
  'from' | 'to' | 'replyTo' | 'subject' | 'text' | 'messageId' | 'headers'
>;

/** Resolves once the server has taken it. `started` gets what ends it before. */
export async function sendMail(
  smtpUrl: string,
  mail: Mail,
  started: (transport: { readonly destroy: () => void }) => void = () => {},
): Promise<void> {
  const { username, protocol, hostname } = new URL(smtpUrl);
  // Most servers send no mails: it is read when the first one has to go.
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
