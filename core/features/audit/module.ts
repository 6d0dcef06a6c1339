// The audit module. Other modules append their events with `audit(tx, event)`. This one takes the
// server's own lines, such as logins and reloads, which change nothing else.
// Never here: how lines are chained (core/features/audit/trail.ts).

import { defineModule } from '../../runtime/module.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import type { AuditApp, AuditCommand } from './contract.ts';
import { KEEP_FORKS, setAsideReplaced } from './forks.ts';
import { AUDIT_LIMITS } from './limits.ts';
import { AUDIT } from './page.ts';
import { appendLines, flushBacklog } from './trail.ts';

export const auditLog = defineModule<AuditApp>()({
  kinds: [AUDIT],
  // While the node is not ready, the server keeps the lines and retries.
  commands: { audit: { run: append } },
  jobs: {
    'flush-audit-backlog': {
      on: ['ready'],
      run: (tx) => void flushBacklog(tx),
    },
    'keep-audit-forks': KEEP_FORKS,
  },
  committed: setAsideReplaced,
});

function append(tx: Transaction, { chain, lines, told }: AuditCommand) {
  if (lines.some((text) => text.length > AUDIT_LIMITS.auditLineLength)) {
    return refusal('too_large', 'an audit log entry is too long', 'shorten the entry');
  }
  appendLines(tx, chain, lines, told);
  return done({ lines: lines.length });
}
