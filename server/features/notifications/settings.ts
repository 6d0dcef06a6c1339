// The settings of [notices]: email and webhook notifications for operators, and reminders.

import type { Config, Settings } from '../../config/config.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { required, type Violation, violation } from '../../config/violation.ts';
import { hasMailServer, isForPeople } from '../enrollment/settings.ts';

const WEBHOOK_FORMATS = ['generic', 'slack', 'discord', 'teams', 'alertmanager'] as const;
export type WebhookFormat = (typeof WEBHOOK_FORMATS)[number];

const NOTICES = {
  webhook_url: {
    type: 'text',
    scope: 'cluster',
    format: 'webhook-url',
    optional: true,
    example: 'https://chat.example.com/hooks/xyz',
    doc: 'URL to POST notifications to. It may include a user name and password.',
    breaks: 'Anyone who knows the URL can post to it.',
  },
  webhook_format: {
    type: 'choice',
    scope: 'cluster',
    values: WEBHOOK_FORMATS,
    default: 'generic',
    doc: 'The JSON format that the receiver expects. "generic" also works with Mattermost.',
    breaks: 'Check it with `akamu notify test`.',
  },
  webhook_token: {
    type: 'text',
    scope: 'cluster',
    format: 'bearer-token',
    optional: true,
    example: 'a-token',
    doc: 'Bearer token for the webhook. Overrides a password in webhook_url.',
  },
  webhook_proxy: {
    type: 'text',
    scope: 'node',
    format: 'proxy-url',
    optional: true,
    example: 'http://proxy.example.com:3128',
    doc: 'HTTP proxy for the webhook. The URL may include a user name and password.',
    breaks: 'It must allow CONNECT to the port of webhook_url.',
  },
  smtp_url: {
    type: 'text',
    scope: 'node',
    format: 'smtp-url',
    optional: true,
    example: 'smtp://akamu:password@mail.example.com:587',
    doc:
      'SMTP server for notifications and reminders. "smtps://" uses implicit TLS; "smtp://" uses ' +
      'STARTTLS if the server offers it.',
    breaks: 'It must accept email from this host.',
  },
  mail_from: {
    type: 'text',
    scope: 'cluster',
    format: 'mail-address',
    optional: true,
    example: 'akamu@example.com',
    doc: 'Sender of email notifications and reminders.',
    breaks: 'Use an address that your mail server accepts.',
  },
  mail_to: {
    type: 'texts',
    scope: 'cluster',
    format: 'mail-address',
    min: 0,
    max: 20,
    default: [],
    example: ['ops@example.com'],
    doc: 'Recipients of email notifications.',
    breaks: 'Use a mailbox that someone reads: CA expiry warnings go there.',
  },
} satisfies SettingTable;

const SECTIONS = {
  notices: {
    type: 'section',
    reloadable: true,
    doc:
      'Email and webhook notifications for expiring certificates and CAs, unreachable nodes ' +
      'and low disk space.',
    breaks: 'Without them, these problems appear only in the log and in metrics.',
    keys: NOTICES,
  },
} satisfies SettingTable;

export interface NoticesConfig extends Values<typeof NOTICES> {}

declare module '../../config/config.ts' {
  interface Config extends Values<typeof SECTIONS> {}
}

export const settings: Settings = {
  groups: [{ order: 70, keys: SECTIONS }],
  errors: [mailErrors],
  warnings: [mailWarnings],
};

/** `remind_days` by profile, wherever reminders can be sent. */
export function reminderDays(config: Config): readonly (readonly [string, number])[] {
  if (!hasMailServer(config)) return [];
  return [...config.tokens].flatMap(([name, section]) => {
    return isForPeople(section) && section.remindDays ? [[name, section.remindDays] as const] : [];
  });
}

function mailErrors({ notices: { smtpUrl, mailFrom, mailTo } }: Config): readonly Violation[] {
  if (mailTo.length === 0) return [];
  const values = { smtp_url: smtpUrl, mail_from: mailFrom };
  return required('notices', 'mail_to', 'email notifications', values);
}

function mailWarnings(config: Config): readonly Violation[] {
  const { smtpUrl, mailTo } = config.notices;
  if (smtpUrl === undefined || mailTo.length > 0 || reminderDays(config).length > 0) return [];
  const message = 'smtp_url is set, but there are no recipients';
  return violation([['notices', 'smtp_url']], message, 'set mail_to = ["ops@example.com"]');
}
