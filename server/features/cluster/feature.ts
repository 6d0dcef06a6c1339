// Adds cluster membership and health to the server.

import type { Feature } from '../../feature.ts';
import { CLUSTER_COMMANDS } from './commands.ts';

export const clusterFeature: Feature = {
  name: 'cluster',
  checks: async () => (await import('./checks.ts')).CLUSTER_CHECKS,
  commands: CLUSTER_COMMANDS,
  routes: async () => (await import('./routes.ts')).CLUSTER_ROUTES,
  pages: async () => (await import('./console/page.ts')).CLUSTER_PAGES,
};
