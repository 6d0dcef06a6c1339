// The command with which mail servers submit replies to email challenges.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';

export const ACME_COMMANDS: readonly Command[] = [
  {
    words: ['mail-reply'],
    summary: 'Submit the reply to an email challenge.',
    details: [
      'Your mail server runs this for each reply to an S/MIME challenge; see [email_challenge].',
      'It can use any node of a cluster. Exits with 0 once the reply is processed, whether or not',
      'it was accepted, and with 75 if the mail server should retry later.',
    ],
    argument: { name: 'FILE', doc: 'The email including its headers, or - for standard input.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./mail-reply.ts')).handOverReply),
  },
];
