// Words notifications as one message, and reminders as emails. Invariant: untrusted text cannot add
// lines or headers. Never here: delivery (channels.ts, reminders.ts).

import { hash } from 'node:crypto';
import type { Reminder } from '../../../core/features/notifications/reminders.ts';
import { domainOf } from '../../../core/lib/names/mail-address.ts';
import { formatDate, formatSecond, printable } from '../../../io/printable.ts';
import type { Config } from '../../config/config.ts';
import type { Severity } from '../../health/check.ts';
import type { Mail } from '../acme/validate/mailer.ts';
import { profilesIn } from '../ca/settings/profiles.ts';
import { loginUrl } from '../enrollment/login/route.ts';

/** A finding as receivers get it. */
export interface Alert {
  /** Identifies the problem, and is the same on every node. */
  readonly id: string;
  readonly severity: Severity;
  readonly title: string;
  readonly lines: readonly string[];
}

export interface Message {
  /** Lets receivers detect duplicates. A problem that recurs after resolving gets a new ID. */
  readonly id: string;
  readonly server: string;
  readonly findings: readonly Alert[];
}

/** `occurrence` tells this message from others with the same alert IDs. */
export function buildMessage(
  server: string,
  findings: readonly Alert[],
  occurrence: readonly unknown[] = [],
): Message {
  const content = JSON.stringify([server, findings.map(({ id }) => id), occurrence]);
  return { id: hash('sha256', content).slice(0, 32), server, findings };
}

/** Includes the time, so that receivers do not drop a second test as a duplicate. */
export function testMessage(server: string, by: string, nowMs: number): Message {
  const lines = [`Requested by ${by} at ${new Date(nowMs).toISOString()}. No action is needed.`];
  return buildMessage(server, [
    { id: `test/${nowMs}`, severity: 'warning', title: 'Test notification', lines },
  ]);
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

export function reminderMail(config: Config, reminder: Reminder): Mail {
  const { serial, profile, addresses, notAfterMs } = reminder;
  const { description } = profilesIn(config).find(({ name }) => name === profile)!.profile;
  const lines = [
    `Your certificate expires at ${formatSecond(notAfterMs)}.`,
    '',
    `  Purpose: ${description}`,
    `  Name:    ${addresses.join(', ')}`,
    `  Serial:  ${serial}`,
    '',
    'To get a new one, log in on the device that uses it:',
    '',
    loginUrl(config, profile)!,
    '',
    'If you cannot log in, ask your administrator. If you have already replaced',
    'it on that device, ignore this message.',
  ];
  return {
    ...headersOf(config.notices.mailFrom!, `reminder.${serial}`),
    to: addresses.map((address) => ({ name: '', address })),
    subject: printable(`Your certificate expires on ${formatDate(notAfterMs)}: ${description}`),
    text: lines.map((line) => `${printable(line)}\n`).join(''),
  };
}

/** A duplicate has the same `id`, so that mail clients can drop it. */
export function headersOf(mailFrom: string, id: string): Mail {
  return {
    from: { name: 'Akamu', address: mailFrom },
    messageId: `<${id}@${domainOf(mailFrom)}>`,
    headers: { 'Auto-Submitted': 'auto-generated' },
  };
}
