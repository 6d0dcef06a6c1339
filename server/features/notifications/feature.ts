// Adds alerts for operators, by webhook and by mail, and reminders for people to the server.

import type { Feature } from '../../feature.ts';
import { NOTIFICATION_COMMANDS } from './commands.ts';

export const notificationsFeature: Feature = {
  name: 'notifications',
  checks: async () => (await import('./checks.ts')).NOTIFICATION_CHECKS,
  jobs: async (context) => (await import('./job.ts')).notificationJobs(context),
  commands: NOTIFICATION_COMMANDS,
  settings: async () => (await import('./settings.ts')).settings,
  routes: async () => (await import('./routes.ts')).NOTIFICATION_ROUTES,
  usesOutboundTls: ({ notices: { smtpUrl, webhookUrl = '' } }) =>
    smtpUrl !== undefined || /^https:/i.test(webhookUrl),
};
