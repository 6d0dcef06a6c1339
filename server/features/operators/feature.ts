// Adds operators, their roles and their credentials to the server.

import type { Feature } from '../../feature.ts';
import { OPERATOR_COMMANDS } from './commands.ts';

export const operatorsFeature: Feature = {
  name: 'operators',
  checks: async () => (await import('./checks.ts')).OPERATOR_CHECKS,
  commands: OPERATOR_COMMANDS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => (await import('./routes.ts')).OPERATOR_ROUTES,
  pages: async () => (await import('./pages.ts')).OPERATOR_PAGES,
};
