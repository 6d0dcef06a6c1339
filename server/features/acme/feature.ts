// Adds the ACME service, with its accounts, orders and certificates to the server.

import type { Feature } from '../../feature.ts';
import { ACME_COMMANDS } from './commands.ts';
import { ACME_METRICS } from './metric-table.ts';

export const acmeFeature: Feature = {
  name: 'acme',
  checks: async () => [
    (await import('./checks/certificates.ts')).certificateCheck(),
    (await import('./checks/client-auth.ts')).clientAuthCheck(),
    (await import('./checks/untrusted.ts')).untrustedCheck(),
  ],
  commands: ACME_COMMANDS,
  metrics: ACME_METRICS,
  settings: async () => (await import('./settings/server.ts')).settings,
  routes: async () => [
    ...(await import('./api/certificates.ts')).CERTIFICATE_ROUTES,
    ...(await import('./api/manual.ts')).MANUAL_ROUTES,
    ...(await import('./api/accounts.ts')).ACCOUNT_ROUTES,
    ...(await import('./api/orders.ts')).ORDER_ROUTES,
    ...(await import('./api/mail.ts')).MAIL_ROUTES,
  ],
  pages: async () => (await import('./console/pages.ts')).ACME_PAGES,
  usesOutboundTls: ({ emailChallenge }) => emailChallenge.domains.length > 0,
};
