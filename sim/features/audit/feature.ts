// The audit log in the simulator.

import type { Feature } from '../feature.ts';
import { auditLog } from './audit-log.ts';
import { auditedActions } from './audited-actions.ts';

export const AUDIT: Feature = {
  checkers: [auditLog, auditedActions],
};
