// The commands about the issuance log: rows of the table in commands.ts.

import { type Command, later } from './command.ts';
import { HERE_OPTIONS, SERVER_CONFIG } from './options.ts';

export const LOG_COMMANDS: readonly Command[] = [
  {
    words: ['log', 'verify'],
    summary: 'Prove that nothing was changed in an issuance log, or left out of it.',
    details: [
      'Reads what is new since the last time, which is remembered beside the anchor, and exits with 1 if',
      'anything is wrong. With --config the certificates of the running server are looked for as well.',
      'What somebody else has signed with a stolen key of the CA is not in the log.',
    ],
    argument: {
      name: 'LOG',
      doc: 'The URL of a CA, such as https://ca.example.com, or a folder with a copy of its log.',
    },
    options: [
      {
        name: 'anchor',
        value: 'FILE',
        doc: 'The certificate of the log, by which it is known; ./log-anchor.pem without.',
      },
      SERVER_CONFIG,
      { name: 'certificate', value: 'FILE', doc: 'Say where this certificate is in the log.' },
      { name: 'whole', doc: 'Begin with the first entry, and not with what is new.' },
      { name: 'json', doc: 'Write what was found as JSON.' },
    ],
    run: later(async () => (await import('./log-verify.ts')).verifyLog),
  },
  {
    words: ['log', 'watch'],
    summary: 'Print a line for each new certificate that is good for a name.',
    details: [
      'To be run now and then, as by cron: certificates are told once. The first run only notes where the',
      'log ends. Asks the running server through its admin listener.',
    ],
    argument: { name: 'PATTERN', doc: "A name, or several with a star: '*.example.com'." },
    options: [
      SERVER_CONFIG,
      {
        name: 'seen',
        value: 'FILE',
        doc: 'Where it notes what was told; ./log-watch.json without.',
      },
      { name: 'whole', doc: 'Begin with the first entry, and not with what is new.' },
      { name: 'json', doc: 'Write each certificate as JSON.' },
    ],
    run: later(async () => (await import('./log-watch.ts')).watchLog),
  },
  {
    words: ['log', 'create'],
    summary: 'Make the key of an issuance log, on one node of a cluster.',
    details: [
      'For a cluster that has issued without a log; a server that works alone makes the key itself. Every',
      'other node needs a copy of the file.',
    ],
    options: [...HERE_OPTIONS, { name: 'json', doc: 'Write what was made as JSON.' }],
    run: later(async () => (await import('./log-create.ts')).createLog),
  },
];
