// The check that the audit file and syslog receive the audit log.

import type { Fallible } from '../../../io/failure.ts';
import { type Check, check } from '../../health/check.ts';
import { failureFindings } from '../../health/failures.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly auditSinks: readonly Fallible[];
  }
}

export const AUDIT_CHECK: Check = check({
  finds: {
    // Not an error, because the database keeps the events until the sink takes them.
    'audit-undelivered': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'Audit entries cannot be written to `audit_log_file` or `audit_syslog`. Fix the error shown, and the node sends the missing entries.',
    },
  },
  run: ({ auditSinks, self }) => failureFindings('audit-undelivered', auditSinks, self.name),
});
