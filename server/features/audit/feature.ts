// Adds the audit log, its queries and its sinks to the server.

import type { Feature } from '../../feature.ts';
import { AUDIT_COMMANDS } from './commands.ts';

export const auditFeature: Feature = {
  name: 'audit',
  checks: async () => [(await import('./checks.ts')).AUDIT_CHECK],
  commands: AUDIT_COMMANDS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => (await import('./routes.ts')).AUDIT_ROUTES,
  pages: async () => (await import('./pages.ts')).AUDIT_PAGES,
  usesOutboundTls: ({ server: { auditSyslog = '' } }) => /^tls:/i.test(auditSyslog),
};
