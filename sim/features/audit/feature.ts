// The audit log in the simulator.

import { AUDIT_LIMITS } from '../../../core/features/audit/limits.ts';
import type { Feature } from '../feature.ts';
import { invalid } from '../operator.ts';
import { auditLog } from './audit-log.ts';
import { auditedActions } from './audited-actions.ts';
import { keptAuditLines } from './kept-lines.ts';
import { auditLines } from './lines.ts';
import { MUTANTS } from './mutants.ts';

const LONGEST = '{"line":"long"}'.padEnd(AUDIT_LIMITS.auditLineLength);

export const AUDIT: Feature = {
  name: 'audit',
  checkers: [auditLog, auditedActions, auditLines, keptAuditLines],
  mutants: MUTANTS,
  tracer: {
    details: (event) =>
      event.kind === 'audited' ? `${event.chain} ${event.passage.first}` : undefined,
    fold: (hash, event) => {
      if (event.kind === 'audited') hash.number(event.passage.first);
    },
  },
  models: { audit: ({ lines }) => ({ result: { lines: lines.length } }) },
  edgeCases: [
    invalid({ kind: 'audit', chain: 'clients', lines: [`${LONGEST} `] }, 'too_large'),
    (operator, node) =>
      operator.command(node, { kind: 'audit', chain: 'clients', lines: [LONGEST] }),
  ],
};
