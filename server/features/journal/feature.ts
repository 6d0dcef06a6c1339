// Adds the journal, which keeps withdrawals in force when a database loses data, to the server.

import type { Feature } from '../../feature.ts';
import { JOURNAL_COMMANDS } from './commands.ts';

export const journalFeature: Feature = {
  name: 'journal',
  checks: async () => [(await import('./checks.ts')).JOURNAL_CHECK],
  commands: JOURNAL_COMMANDS,
  routes: async () => (await import('./routes.ts')).JOURNAL_ROUTES,
};
