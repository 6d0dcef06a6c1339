// The audit log in the simulator.

import type { Feature } from '../feature.ts';
import { auditLog } from './audit-log.ts';
import { auditedActions } from './audited-actions.ts';
import { keptAuditLines } from './kept-lines.ts';

export const AUDIT: Feature = {
  checkers: [auditLog, auditedActions, keptAuditLines],
  tracer: {
    details: (event) =>
      event.kind === 'audited' ? `${event.chain} ${event.passage.first}` : undefined,
    fold: (hash, event) => {
      if (event.kind === 'audited') hash.number(event.passage.first);
    },
  },
};
