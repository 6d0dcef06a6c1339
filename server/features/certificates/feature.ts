// Adds manual issuance, and the management of certificates, accounts, orders and EAB keys, to the server.

import type { Feature } from '../../feature.ts';
import { CERTIFICATE_COMMANDS } from './commands.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    certificate: typeof import('./api/certificates.ts').CERTIFICATE_ROUTES;
    manual: typeof import('./manual/routes.ts').MANUAL_ROUTES;
    account: typeof import('./api/accounts.ts').ACCOUNT_ROUTES;
    order: typeof import('./api/orders.ts').ORDER_ROUTES;
  }
}

export const certificatesFeature: Feature = {
  name: 'certificates',
  checks: async () => [
    (await import('./checks/certificates.ts')).certificateCheck(),
    (await import('./checks/client-auth.ts')).clientAuthCheck(),
    (await import('./checks/untrusted.ts')).untrustedCheck(),
  ],
  commands: CERTIFICATE_COMMANDS,
  routes: async () => [
    ...(await import('./api/certificates.ts')).CERTIFICATE_ROUTES,
    ...(await import('./manual/routes.ts')).MANUAL_ROUTES,
    ...(await import('./api/accounts.ts')).ACCOUNT_ROUTES,
    ...(await import('./api/orders.ts')).ORDER_ROUTES,
  ],
  pages: async () => (await import('./console/pages.ts')).CERTIFICATE_PAGES,
};
