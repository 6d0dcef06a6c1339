// The commands that give an overview: `akamu status` and `akamu ca show`. Part of the table in
// commands.ts, whose invariants apply.

import { type Command, later } from './command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from './options.ts';

export const STATUS_COMMAND: Command = {
  words: ['status'],
  summary: 'Show the health of the server, its CAs and the cluster.',
  details: [
    'Exits with 1 if the node is not ready, a CA certificate has expired, or the cluster is not healthy.',
    'Leaves out what you are not allowed to see.',
  ],
  options: [...SERVER_OPTIONS, JSON_OPTION],
  run: later(async () => (await import('./status.ts')).showServerStatus),
};

export const CA_SHOW_COMMAND: Command = {
  words: ['ca', 'show'],
  summary: "Show a CA's chain, fingerprints, expiry and URLs.",
  details: ['The output of --json also has each certificate of the chain as PEM.'],
  options: [
    { name: 'ca', value: 'ID', doc: 'The CA to show (default: the default CA).' },
    ...SERVER_OPTIONS,
    JSON_OPTION,
  ],
  run: later(async () => (await import('../features/ca/cli/show.ts')).showCa),
};
