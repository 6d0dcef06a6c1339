// Defects in the decisions of the notification job.

import { type Mutant, onCommand } from '../../check/mutant.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'resends a notification at every check',
    what: 'the record of sent notifications is looked up under the wrong ID',
    catchers: ['notifications'],
    seeds: 2,
    options: { jobsPerHour: 7200 },
    build: onCommand('due-notices', () => ({ way: 'other' })),
  },
];
