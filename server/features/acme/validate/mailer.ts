// Sends email through the operator's SMTP server. Invariant: a password is sent only to loopback or
// over verified TLS, and a mail's content can never cause a file or URL to be read.

import { once } from 'node:events';
import { connect, isIPv6, type Socket } from 'node:net';
import { hostname } from 'node:os';
import type { SendMailOptions, SMTPTransportOptions } from 'nodemailer';
import { errorCode } from '../../../../core/lib/errors.ts';
import { connectionError } from '../../../../io/connection-error.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import type { ClientTls } from '../../../../io/pki/client-tls.ts';

const TIMEOUT_MS = 15_000;

export interface SmtpServer {
  readonly url: string;
  readonly tls: ClientTls;
}

export type Mail = Pick<
  SendMailOptions,
  'from' | 'to' | 'replyTo' | 'subject' | 'text' | 'messageId' | 'headers'
>;

export interface Accepted {
  /** The server's last reply, which usually has a queue ID. */
  readonly response: string;
  /** The recipients that it rejected while accepting others. */
  readonly rejected: readonly string[];
}

/** The message is for the operator. */
export class MailError extends Error {
  /**
   * `recipient`: the mailbox does not exist or takes no email. `setup`: the server rejects this
   * sender or its credentials. `connection`: anything that may be temporary.
   */
  readonly kind: 'recipient' | 'setup' | 'connection';

  constructor(kind: MailError['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Rejects with a MailError. `started` receives a handle to abort the delivery. */
export async function sendMail(
  server: SmtpServer,
  mail: Mail,
  started: (transport: { readonly destroy: () => void }) => void = () => {},
): Promise<Accepted> {
  const url = new URL(server.url);
  const isStartTls = url.protocol === 'smtp:';
  // A local server usually offers STARTTLS with a self-signed certificate, as Debian's Postfix
  // does. Cleartext is acceptable there, so unverified TLS is too.
  const isLocal = isStartTls && isLoopbackHost(url.hostname);
  // The system's resolver may ask DNS for "localhost", and the answer could be any host.
  if (isLocal && url.hostname.endsWith('localhost')) url.hostname = '127.0.0.1';
  // Loaded on first use, because most servers never send mail.
  const { createTransport } = await import('nodemailer');
  const transport = createTransport({
    url: isLocal ? url.href : server.url,
    getSocket: (options, done) => openConnection(options).then((open) => done(null, open), done),
    connectionTimeout: TIMEOUT_MS,
    greetingTimeout: TIMEOUT_MS,
    socketTimeout: TIMEOUT_MS,
    requireTLS: isStartTls && url.username !== '' && !isLocal,
    tls: { ...(await server.tls()), rejectUnauthorized: !isLocal },
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  const aborting = new AbortController();
  started({ destroy: () => aborting.abort() });
  try {
    const { signal } = aborting;
    const { response = '', rejected = [] } = await transport.sendMail({ ...mail, signal });
    return { response, rejected: rejected.map(String) };
  } catch (error) {
    throw mailError(error);
  } finally {
    transport.close();
  }
}

/** The SMTP client's own connection would ask DNS before it reads /etc/hosts. */
async function openConnection({ host, port, secure, localAddress, name }: SMTPTransportOptions) {
  const socket = connect({ host, port: Number(port) || (secure ? 465 : 587), localAddress });
  const timer = setTimeout(() => socket.destroy(new Error('connection timed out')), TIMEOUT_MS);
  await once(socket, 'connect').finally(() => clearTimeout(timer));
  return { connection: socket, name: name ?? ehloName(socket) };
}

/** RFC 5321 §4.1.4: a host without a fully qualified name gives its address. */
function ehloName({ localAddress = '' }: Socket): string {
  if (hostname().includes('.')) return hostname();
  return isIPv6(localAddress) ? `[IPv6:${localAddress}]` : `[${localAddress}]`;
}

function mailError(error: unknown): MailError {
  const { command, response = '' } = error as { command?: string; response?: string };
  if (!response.startsWith('5')) return new MailError('connection', connectionError(error));
  if (errorCode(error) === 'EAUTH') {
    const fix = 'check the user name and password in smtp_url';
    return new MailError('setup', `the mail server rejected the login (${response}); ${fix}`);
  }
  if (command === 'RCPT TO' && isAboutMailbox(response)) {
    return new MailError('recipient', response);
  }
  const fix = 'check smtp_url, and that the server relays for this host and sender';
  return new MailError('setup', `the mail server rejected ${command} (${response}); ${fix}`);
}

/** Servers also answer RCPT TO with errors about the sender, such as "relay access denied". */
function isAboutMailbox(response: string): boolean {
  // RFC 3463 §3.2 and §3.3; 5.1.10 is from RFC 7505.
  const status = /^\d{3}[ -](5\.\d+\.\d+)/.exec(response)?.[1];
  // Exchange Online's reply for an unknown mailbox, and also for relaying.
  if (status === '5.4.1') return !/relay/i.test(response);
  if (status !== undefined) return /^5\.(?:1\.(?:[1-46]|10)|2\.\d+)$/.test(status);
  return /^55[0-3]/.test(response) && !/relay|sender|authenticat/i.test(response);
}
