// Adds operators, their roles and their credentials to the server.

import type { Feature } from '../../node/feature.ts';

export const operatorsFeature: Feature = {
  name: 'operators',
};
