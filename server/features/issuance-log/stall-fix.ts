// What an operator can do about a stalled issuance log.
// Invariant: a removal is suggested only where it resumes the log, because it cannot be undone.

import type { Voter } from '../../../core/features/issuance-log/status.ts';
import type { NodeNames } from '../../../core/gossip/contract.ts';
import { removalCommand } from '../../health/check.ts';

const PAGE = 'docs/topics/issuance-log.md';

export function stallFix(
  voters: readonly Voter[],
  self: string | undefined,
  names: NodeNames,
): string {
  if (voters.length === 1) {
    return (
      'run the only voter with the log enabled and its latest data. ' +
      `If you cannot, see “After a restore” in ${PAGE}`
    );
  }
  const [missing, ...more] = voters.filter(({ votes }) => !votes);
  if (voters.length === 2 && more.length === 0 && missing!.node !== self)
    return `bring the missing voter back. If it is lost, run: ${removalCommand(names, missing!.node)}`;
  return (
    'start the missing nodes with their own data; replacing or removing them does not help. ' +
    `If you cannot, see “Start a new log” in ${PAGE}`
  );
}
