// Adds the CAs, their keys and their chains to the server.

import type { Feature } from '../../node/feature.ts';

export const caFeature: Feature = {
  name: 'ca',
};
