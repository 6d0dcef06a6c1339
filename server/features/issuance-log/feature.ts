// Adds the issuance log, its cosigners and its auditor to the server.

import type { Feature } from '../../node/feature.ts';

export const issuanceLogFeature: Feature = {
  name: 'issuance-log',
};
