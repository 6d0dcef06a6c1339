// The checks of revocation. The one defined here warns before a recall's deadline revokes certificates
// that are still in use.

import { formatTime, pluralize } from '../../../core/lib/time.ts';
import { type Check, check, type Finding } from '../../health/check.ts';
import { coverageCheck } from './import/check.ts';
import { ImportChecksum } from './import/checksum.ts';
import { indexCheck } from './import/unapplied-lines.ts';
import { findRecalls, type RecallItem, RecallSearch } from './queries.ts';
import { CRL_CHECK } from './refused-crls.ts';

export function revocationChecks(): readonly Check[] {
  const imports = new ImportChecksum();
  return [recallCheck(), CRL_CHECK, coverageCheck(imports), indexCheck(imports)];
}

export function recallCheck(): Check {
  const search = new RecallSearch();
  return check({
    finds: {
      'recall-deadline': {
        severity: 'warning',
        scope: 'cluster',
        doc: 'A recall is halfway to its deadline, and will revoke certificates that have not been replaced.',
      },
    },
    isCostly: true,
    needs: 'running',
    run: async ({ node, reader, nowMs }) => {
      if (reader === undefined || !(await search.mayFindActive(reader, node, nowMs))) return [];
      const { items } = await findRecalls(reader, nowMs);
      return items.flatMap((recall) => deadlineFinding(recall, nowMs) ?? []);
    },
  });
}

function deadlineFinding(
  { id, atMs, revokeMs, waiting, isOver }: RecallItem,
  nowMs: number,
): Finding<'recall-deadline'> | undefined {
  if (isOver || waiting === 0 || revokeMs === undefined) return undefined;
  // Clients that support ARI get the first half of the time to renew by themselves.
  if (nowMs < (atMs + revokeMs) / 2) return undefined;
  return {
    code: 'recall-deadline',
    subject: id,
    message: `Recall "${id}" will revoke ${pluralize(waiting, 'unreplaced certificate')} at ${formatTime(revokeMs)}`,
    fix: 'renew each one before then, or end the recall. List them',
    command: `akamu cert list --recall ${id} --progress waiting`,
    page: `/certificates?recall=${encodeURIComponent(id)}&progress=waiting`,
  };
}
