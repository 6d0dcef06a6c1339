// Adds revocation, CRLs, OCSP and imports to the server.

import type { Feature } from '../../feature.ts';
import { REVOCATION_COMMANDS } from './commands.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    revoke: typeof import('./revoke-routes.ts').REVOKE_ROUTES;
    recall: typeof import('./routes.ts').RECALL_ROUTES;
    import: typeof import('./import/routes.ts').IMPORT_ROUTES;
  }
}

export const revocationFeature: Feature = {
  name: 'revocation',
  jobs: async ({ reader }) => [
    (await import('./recall-job.ts')).recallTask(reader),
    (await import('./import/job.ts')).importedRevocationsTask(reader),
  ],
  checks: async () => (await import('./checks.ts')).revocationChecks(),
  commands: REVOCATION_COMMANDS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => [
    ...(await import('./revoke-routes.ts')).REVOKE_ROUTES,
    ...(await import('./routes.ts')).RECALL_ROUTES,
    ...(await import('./import/routes.ts')).IMPORT_ROUTES,
  ],
  pages: async () => [
    ...(await import('./pages.ts')).RECALL_PAGES,
    ...(await import('./selection-pages.ts')).SELECTION_PAGES,
  ],
};
