// The commands that summarize the health and the activity of the server.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';

export const OVERVIEW_COMMANDS: readonly Command[] = [
  {
    words: ['status'],
    summary: 'Show the health of the server, its CAs and the cluster.',
    details: [
      'Lists errors, warnings and advice, each with its next step. Exits with 1 if there is an error.',
      'Leaves out what you are not allowed to see, and counts that take too long.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./status.ts')).showServerStatus),
  },
  {
    words: ['stats'],
    summary: 'Show expiry, issuance and failure statistics.',
    details: ['Times are in UTC. Revoked certificates are not counted as expiring.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./stats.ts')).showStatistics),
  },
];
