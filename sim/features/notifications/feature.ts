// Notifications in the simulator.

import { onCommand } from '../../check/mutant.ts';
import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { notifications } from './invariant.ts';
import { notify } from './job.ts';

export const NOTIFICATIONS: Feature = {
  name: 'notifications',
  checkers: [notifications],
  mutants: [
    {
      name: 'resends a notification at every check',
      what: 'the record of sent notifications is looked up under the wrong ID',
      violates: 'a problem is reported once, and again only after it was over',
      seeds: 2,
      options: { jobsPerHour: 7200 },
      build: onCommand('due-notices', () => ({ way: 'other' })),
    },
  ],
  operations: { 'due-notices': job(notify) },
};
