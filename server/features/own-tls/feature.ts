// Adds the node's own TLS certificates, and its policy for outgoing connections, to the server.

import type { Feature } from '../../feature.ts';

export const ownTlsFeature: Feature = {
  name: 'own-tls',
  checks: async () => [(await import('./listener-check.ts')).LISTENER_CHECK],
  settings: async () => (await import('./settings.ts')).settings,
};
