// The settings of [notices]: where operators hear of what needs them.

import type { NoticesConfig } from './config.ts';
import type { Keys } from './setting.ts';

export const NOTICES: Keys<NoticesConfig> = {
  webhook_url: {
    type: 'text',
    format: 'webhook-url',
    optional: true,
    example: 'https://chat.example.com/hooks/xyz',
    doc: 'Notices are posted here as JSON; Slack and Mattermost show them as they are.',
    breaks: 'Whoever knows the URL can write there.',
  },
  smtp_url: {
    type: 'text',
    format: 'smtp-url',
    optional: true,
    example: 'smtp://akamu:password@mail.example.com:587',
    doc: 'The mail server for notices; "smtps://" begins with TLS, "smtp://" turns to it if offered.',
    breaks: 'A server that takes no mail from this host leaves you without notices.',
  },
  mail_from: {
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'akamu@example.com',
    doc: 'The sender of mails.',
    breaks: 'Servers refuse senders that they do not know.',
  },
  mail_to: {
    type: 'texts',
    format: 'mail-address',
    min: 0,
    max: 20,
    default: [],
    example: ['ops@example.com'],
    doc: 'Who gets them.',
    breaks: 'A mailbox that nobody reads hides the end of a CA.',
  },
};
