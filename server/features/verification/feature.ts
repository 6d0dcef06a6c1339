// Has the server verify its certificates as relying parties would, now and after a planned change.

import type { Feature } from '../../feature.ts';

export const verificationFeature: Feature = {
  name: 'verification',
  checks: async () => (await import('./checks.ts')).verificationChecks(),
  routes: async () => (await import('./routes.ts')).CA_PLAN_ROUTES,
};
