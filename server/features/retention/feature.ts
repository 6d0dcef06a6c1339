// Adds the pruning of expired certificates to the server.

import type { Feature } from '../../feature.ts';

export const retentionFeature: Feature = {
  name: 'retention',
};
