// Takes the server's own audit lines, such as logins and reloads, which change nothing else.
// Never here: how lines are chained (core/object/audit-trail.ts).

import type { AuditCommand } from '../contract/audit-command.ts';
import type { WebResponse } from '../contract/effect.ts';
import { LIMITS } from '../contract/limits.ts';
import { appendLines } from '../object/audit-trail.ts';
import { done, notReady, refusal } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';

export function appendAudit(
  tx: Transaction,
  unready: string | undefined,
  { chain, lines, told }: AuditCommand,
): WebResponse {
  // The server keeps the lines and tries again.
  if (unready !== undefined) return notReady(unready);
  // Released versions would reject the page, and with it everything after it.
  if (lines.some((text) => text.length > LIMITS.auditLineLength)) {
    return refusal('too_large', 'an audit log entry is too long', 'shorten the entry');
  }
  appendLines(tx, chain, lines, told);
  return done({ lines: lines.length });
}
