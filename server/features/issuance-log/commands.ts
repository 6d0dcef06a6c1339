// The commands that create, verify and watch the issuance log.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, LOCAL_OPTIONS, SERVER_CONFIG } from '../../cli/options.ts';

export const LOG_COMMANDS: readonly Command[] = [
  {
    words: ['log', 'verify'],
    summary: 'Verify that an issuance log has not been tampered with.',
    details: [
      'Checks the entries added since the last run, and saves its progress next to the anchor',
      'file. Exits with 1 if verification fails. With --config, it also checks that every',
      'certificate on the running server is in the log. Certificates signed elsewhere with a',
      'stolen CA key never appear in the log.',
    ],
    argument: {
      name: 'LOG',
      doc: 'URL of the CA, such as https://ca.example.com, or a directory with a copy of its log.',
    },
    options: [
      {
        name: 'anchor',
        value: 'FILE',
        doc: "The log's trust anchor certificate. Default: ./log-anchor.pem.",
      },
      SERVER_CONFIG,
      { name: 'certificate', value: 'FILE', doc: 'Look up this certificate in the log.' },
      { name: 'whole', doc: 'Start from the first entry instead of resuming.' },
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/verify.ts')).verifyLog),
  },
  {
    words: ['log', 'watch'],
    summary: 'Report newly issued certificates for a name.',
    details: [
      'Run this periodically, for example from cron. It queries the running server and reports',
      'each certificate once. The first run only records the current end of the issuance log.',
    ],
    argument: { name: 'PATTERN', doc: "A name, or a pattern such as '*.example.com'." },
    options: [
      SERVER_CONFIG,
      {
        name: 'seen',
        value: 'FILE',
        writes: 'always',
        doc: 'State file that tracks progress. Default: ./log-watch.json.',
      },
      { name: 'whole', doc: 'Start from the first entry instead of resuming.' },
      { name: 'json', doc: 'Print each certificate as a line of JSON.' },
    ],
    run: lazy(async () => (await import('./cli/watch.ts')).watchLog),
  },
  {
    words: ['log', 'create'],
    summary: "Create the issuance log's signing key for a cluster.",
    details: [
      'Use this to add an issuance log to an existing cluster: run it on one node, then copy the',
      'key file to the others. In single-node mode, the server creates the key automatically.',
    ],
    options: [...LOCAL_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/create.ts')).createLog),
  },
];
