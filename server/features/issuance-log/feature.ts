// Adds the issuance log, its cosigners and its auditor to the server.

import type { Feature } from '../../feature.ts';
import { LOG_COMMANDS } from './commands.ts';
import { LOG_METRICS } from './metric-table.ts';

export const issuanceLogFeature: Feature = {
  name: 'issuance-log',
  checks: async () => (await import('./checks.ts')).LOG_CHECKS,
  commands: LOG_COMMANDS,
  metrics: LOG_METRICS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => (await import('./routes.ts')).LOG_ROUTES,
  pages: async () => (await import('./pages.ts')).LOG_PAGES,
  usesOutboundTls: ({ mtc }) => mtc.enabled && mtc.cosigners.length > 0,
};
