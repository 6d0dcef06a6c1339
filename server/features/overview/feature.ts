// Adds the summaries of all features, in the CLI and the console, to the server.

import type { Feature } from '../../feature.ts';
import { OVERVIEW_COMMANDS } from './commands.ts';

export const overviewFeature: Feature = {
  name: 'overview',
  checks: async () => (await import('./checks.ts')).NODE_CHECKS,
  commands: OVERVIEW_COMMANDS,
  routes: async () => (await import('./routes.ts')).OVERVIEW_ROUTES,
  pages: async () => (await import('./page.ts')).OVERVIEW_PAGES,
};
