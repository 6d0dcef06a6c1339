// Adds cluster membership and health to the server.

import type { Feature } from '../../node/feature.ts';

export const clusterFeature: Feature = {
  name: 'cluster',
};
