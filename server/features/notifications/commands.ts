// The command that tests the notification channels.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';

export const NOTIFICATION_COMMANDS: readonly Command[] = [
  {
    words: ['notify', 'test'],
    summary: 'Send a test notification through every channel.',
    details: [
      'The running server sends it by webhook, by email and to audit_syslog. Shows the outcome ' +
        'for each, and exits with 1 if any delivery failed or no channel is configured.',
      'Without mail_to, the email goes to mail_from.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli.ts')).testNotifications),
  },
];
