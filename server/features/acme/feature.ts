// Adds the ACME service, with its accounts, orders and certificates to the server.

import type { Feature } from '../../node/feature.ts';

export const acmeFeature: Feature = {
  name: 'acme',
};
