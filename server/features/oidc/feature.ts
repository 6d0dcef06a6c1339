// Adds single sign-on with OpenID Connect to the web console.

import type { Feature } from '../../feature.ts';

export const oidcFeature: Feature = {
  name: 'oidc',
  checks: async () => (await import('./checks.ts')).OIDC_CHECKS,
  settings: async () => (await import('./settings.ts')).settings,
  singleSignOn: async () => (await import('./login.ts')).OIDC_LOGIN,
  usesOutboundTls: ({ oidc }) => oidc !== undefined,
};
