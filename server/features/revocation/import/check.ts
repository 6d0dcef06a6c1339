// Reports the imported certificates that no CRL covers, until one does or an administrator vouches.

import { IMPORT_EVIDENCE } from '../../../../core/features/revocation/evidence.ts';
import { type Check, check } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import { issuerStandings } from '../../ca/issuers.ts';
import { brokenIssuers } from '../../certificates/queries/untrusted.ts';
import type { ImportChecksum } from './checksum.ts';
import { addCoverage, type IssuerCoverage, uncoveredText } from './coverage-counts.ts';
import { knownIssuers } from './issuers.ts';
import { findUncovered, type Uncovered } from './queries.ts';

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

function countUnexpired(uncovered: readonly Uncovered[], nowMs: number): readonly IssuerCoverage[] {
  const issuers: IssuerCoverage[] = [];
  for (const { coverage, expiriesMs } of uncovered) {
    const count = expiriesMs.findLastIndex((notAfterMs) => notAfterMs > nowMs) + 1;
    if (count > 0) addCoverage(issuers, coverage, count);
  }
  return issuers;
}
