// Enrollment over EST in the simulator. Devices send the core's command, as the EST listener would.

import type { Feature } from '../feature.ts';
import { keylessAccounts, singleUseKeys } from './invariant/accounts.ts';
import { enrollments } from './invariant/enrollments.ts';
import { ENROLLMENT_MUTANTS } from './mutants.ts';
import { DEVICE_OPERATIONS, renewAfterFaults } from './operations.ts';

export const ENROLLMENT: Feature = {
  name: 'enrollment',
  checkers: [enrollments, keylessAccounts, singleUseKeys],
  mutants: ENROLLMENT_MUTANTS,
  operations: DEVICE_OPERATIONS,
  heal: renewAfterFaults,
};
