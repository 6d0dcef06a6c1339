// The checks of revocation. Those defined here warn before a recall's deadline revokes certificates
// that are still in use, and of imported certificates that no CRL covers.

import { IMPORT_EVIDENCE } from '../../../core/features/revocation/evidence.ts';
import { formatTime, pluralize } from '../../../core/lib/time.ts';
import { type Check, check, type Finding } from '../../health/check.ts';
import { QueryCache } from '../../node/query-cache.ts';
import { issuerStandings } from '../ca/issuers.ts';
import { brokenIssuers } from '../certificates/queries/untrusted.ts';
import { addCoverage, type IssuerCoverage, uncoveredText } from './import/coverage-counts.ts';
import { knownIssuers } from './import/issuers.ts';
import { findUncovered, ImportChecksum, type Uncovered } from './import/queries.ts';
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

export function coverageCheck(imports: ImportChecksum): Check {
  const cache = new QueryCache<readonly Uncovered[]>([IMPORT_EVIDENCE]);
  return check({
    finds: {
      'imports-uncovered': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          'Imported certificates count as valid, although the old CA may have revoked them. ' +
          'Import a [current, complete CRL](import.md#evidence) of that CA, or review the ' +
          'certificates with `akamu cert vouch`.',
      },
    },
    isCostly: true,
    needs: 'running',
    run: async ({ node, reader, authorities, nowMs }) => {
      if (reader === undefined) return [];
      const issuerIds = knownIssuers(authorities).map(({ ids }) => ids);
      const checksum = await imports.read(node, reader);
      const key = [checksum, issuerIds, brokenIssuers(issuerStandings(authorities), nowMs)];
      const uncovered = await cache.read(node, { nowMs, key }, (previous) => {
        return previous ?? findUncovered(reader, authorities, nowMs);
      });
      return countUnexpired(uncovered, nowMs).flatMap((issuer) => {
        const text = uncoveredText(issuer);
        const { ca } = issuer;
        return text ? { code: 'imports-uncovered' as const, subject: ca, ca, ...text } : [];
      });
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

function countUnexpired(uncovered: readonly Uncovered[], nowMs: number): readonly IssuerCoverage[] {
  const issuers: IssuerCoverage[] = [];
  for (const { coverage, expiriesMs } of uncovered) {
    const count = expiriesMs.findLastIndex((notAfterMs) => notAfterMs > nowMs) + 1;
    if (count > 0) addCoverage(issuers, coverage, count);
  }
  return issuers;
}
