// Adds revocation, CRLs and OCSP to the server.

import type { Feature } from '../../node/feature.ts';

export const revocationFeature: Feature = {
  name: 'revocation',
  jobs: async ({ reader }) => [(await import('./recall-job.ts')).recallTask(reader)],
};
