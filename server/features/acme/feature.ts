// Adds the ACME service, with its accounts, orders and certificates to the server.

import type { Feature } from '../../node/feature.ts';
import { ACME_COMMANDS } from './commands.ts';

export const acmeFeature: Feature = {
  name: 'acme',
  commands: ACME_COMMANDS,
  settings: async () => (await import('./settings/server.ts')).settings,
};
