// Adds the CAs, their keys and their chains to the server.

import type { Feature } from '../../feature.ts';
import { CA_COMMANDS } from './commands.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    authority: typeof import('./api/authorities.ts').AUTHORITY_ROUTES;
    ca: typeof import('./api/files.ts').CA_ROUTES;
    subordinate: typeof import('./subordinates/routes.ts').SUBORDINATE_ROUTES;
    keyExport: typeof import('./key-export.ts').KEY_EXPORT_ROUTES;
  }
}

export const caFeature: Feature = {
  name: 'ca',
  checks: async () => [
    ...(await import('./checks.ts')).CA_CHECKS,
    ...(await import('./load-checks.ts')).caLoadChecks(),
    (await import('./subordinates/check.ts')).SUBORDINATE_CHECK,
  ],
  commands: CA_COMMANDS,
  settings: async () => (await import('./settings/cas.ts')).settings,
  routes: async () => [
    ...(await import('./api/authorities.ts')).AUTHORITY_ROUTES,
    ...(await import('./api/files.ts')).CA_ROUTES,
    ...(await import('./subordinates/routes.ts')).SUBORDINATE_ROUTES,
    ...(await import('./key-export.ts')).KEY_EXPORT_ROUTES,
  ],
  pages: async () => (await import('./pages.ts')).CA_PAGES,
};
