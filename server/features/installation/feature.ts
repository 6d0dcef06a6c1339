// Adds the setup, configuration and backup of a node to the server.

import type { Feature } from '../../feature.ts';
import { INSTALLATION_COMMANDS } from './commands.ts';
import { BACKUP_METRICS } from './metrics.ts';

export const installationFeature: Feature = {
  name: 'installation',
  checks: async () => (await import('./checks.ts')).installationChecks(),
  commands: INSTALLATION_COMMANDS,
  metrics: BACKUP_METRICS,
  routes: async () => (await import('./routes.ts')).CONFIG_ROUTES,
  pages: async () => (await import('./page.ts')).SETTINGS_PAGES,
};
