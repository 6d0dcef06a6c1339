// Formats new notifications as one message, and sends it by webhook or email. Invariant: untrusted
// text cannot alter headers, recipients or markup.

import { hash } from 'node:crypto';
import type { NoticesConfig } from '../../io/config/setting/config.ts';
import { printable } from '../../io/printable.ts';
import { sendMail } from '../../io/validate/mailer.ts';
import type { Finding } from './alerts.ts';

export interface Message {
  /** Lets receivers detect duplicates. A problem that recurs after resolving gets a new ID. */
  readonly id: string;
  readonly server: string;
  readonly findings: readonly Finding[];
}

/** A notification channel. `send` rejects unless the receiver accepts the message. */
export interface Way {
  readonly name: 'webhook' | 'mail';
  readonly send: (message: Message) => Promise<void>;
}

const TIMEOUT_MS = 15_000;

/** `overMs`: when each finding was last resolved, or 0 if never. */
export function messageOf(
  server: string,
  findings: readonly Finding[],
  overMs: readonly number[] = [],
): Message {
  const content = JSON.stringify([server, findings, overMs]);
  return { id: hash('sha256', content).slice(0, 32), server, findings };
}

/** The configured channels. */
export function waysOf(config: NoticesConfig): readonly Way[] {
  const { webhookUrl, smtpUrl, mailTo } = config;
  return [
    ...(webhookUrl === undefined ? [] : [webhook(webhookUrl)]),
    ...(smtpUrl === undefined || mailTo.length === 0 ? [] : [mail(config, smtpUrl)]),
  ];
}

export function subjectOf({ findings, server }: Message): string {
  const [first] = findings;
  const host = new URL(server).host;
  const title = findings.length === 1 ? first!.title : `${findings.length} notifications`;
  return printable(`Akamu ${host}: ${title}`);
}

export function textOf({ findings, server }: Message): string {
  const parts = findings.map(({ title, lines }) => {
    return [title, ...lines.map((line) => `  ${line}`)].map((line) => printable(line)).join('\n');
  });
  return `${parts.join('\n\n')}\n\n${server}\n`;
}

function webhook(url: string): Way {
  const send = async (message: Message): Promise<void> => {
    const { id, server, findings } = message;
    // Slack and others treat &, < and > as markup. `findings` is left unescaped.
    const text = textOf(message).replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;');
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'User-Agent': 'akamu' },
      body: JSON.stringify({ text, id, server, findings }),
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    await response.body?.cancel();
    if (!response.ok) throw new Error(`the webhook returned HTTP ${response.status}`);
  };
  return { name: 'webhook', send };
}

function mail({ mailFrom, mailTo }: NoticesConfig, smtpUrl: string): Way {
  const send = (message: Message): Promise<void> => {
    return sendMail(smtpUrl, {
      from: { name: 'Akamu', address: mailFrom! },
      to: [...mailTo],
      subject: subjectOf(message),
      text: textOf(message),
      messageId: `<${message.id}@${mailFrom!.split('@')[1]}>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    });
  };
  return { name: 'mail', send };
}
