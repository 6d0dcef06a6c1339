// Adds the ACME service to the server: its settings, validation and start page.

import type { Feature } from '../../feature.ts';
import { ACME_COMMANDS } from './commands.ts';
import { ACME_METRICS } from './metric-table.ts';

export const acmeFeature: Feature = {
  name: 'acme',
  commands: ACME_COMMANDS,
  metrics: ACME_METRICS,
  settings: async () => (await import('./settings/server.ts')).settings,
  routes: async () => (await import('./mail-route.ts')).MAIL_ROUTES,
  usesOutboundTls: ({ emailChallenge }) => emailChallenge.domains.length > 0,
};
