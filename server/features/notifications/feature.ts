// Adds alerts, by webhook and by mail to the server.

import type { Feature } from '../../node/feature.ts';

export const notificationsFeature: Feature = {
  name: 'notifications',
  jobs: async (context) => (await import('./job.ts')).notificationJobs(context),
};
