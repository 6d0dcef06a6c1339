// The settings of [notices]: email and webhook notifications for operators.

import { type NoticesConfig, WEBHOOK_FORMATS } from './config.ts';
import type { Keys } from './setting.ts';

export const NOTICES: Keys<NoticesConfig> = {
  webhook_url: {
    type: 'text',
    format: 'webhook-url',
    optional: true,
    example: 'https://chat.example.com/hooks/xyz',
    doc: 'URL to POST notifications to. It may include a user name and password.',
    breaks: 'Anyone who knows the URL can post to it.',
  },
  webhook_format: {
    type: 'choice',
    values: WEBHOOK_FORMATS,
    default: 'generic',
    doc: 'The JSON format that the receiver expects. "generic" also works with Mattermost.',
    breaks: 'Check it with `akamu notify test`.',
  },
  webhook_token: {
    type: 'text',
    format: 'bearer-token',
    optional: true,
    example: 'a-token',
    doc: 'Bearer token for the webhook. Overrides a password in webhook_url.',
  },
  smtp_url: {
    type: 'text',
    format: 'smtp-url',
    optional: true,
    example: 'smtp://akamu:password@mail.example.com:587',
    doc:
      'SMTP server for email notifications. "smtps://" uses implicit TLS; "smtp://" uses ' +
      'STARTTLS if the server offers it.',
    breaks: 'It must accept email from this host.',
  },
  mail_from: {
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'akamu@example.com',
    doc: 'Sender of email notifications.',
    breaks: 'Use an address that your mail server accepts.',
  },
  mail_to: {
    type: 'texts',
    format: 'mail-address',
    min: 0,
    max: 20,
    default: [],
    example: ['ops@example.com'],
    doc: 'Recipients of email notifications.',
    breaks: 'Use a mailbox that someone reads: CA expiry warnings go there.',
  },
};
