// Notifications in the simulator.

import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { notifications } from './invariant.ts';
import { notify } from './job.ts';
import { MUTANTS } from './mutants.ts';

export const NOTIFICATIONS: Feature = {
  name: 'notifications',
  checkers: [notifications],
  mutants: MUTANTS,
  operations: { 'due-notices': job(notify) },
};
