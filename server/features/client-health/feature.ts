// Adds the checks for clients that keep failing to the server.

import type { Feature } from '../../feature.ts';

export const clientHealthFeature: Feature = {
  name: 'client-health',
  checks: async () => [
    (await import('./checks/clients.ts')).CLIENT_CHECK,
    (await import('./checks/failures.ts')).FAILURE_CHECK,
  ],
};
