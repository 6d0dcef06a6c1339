// Reports the imported certificates that no CRL covers, until one does or an administrator vouches.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { IMPORT_EVIDENCE } from '../../../../core/features/revocation/evidence.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { check } from '../../../health/check.ts';
import { type ChangeSource, QueryCache } from '../../../node/query-cache.ts';
import { brokenIssuers } from '../../acme/queries/untrusted.ts';
import { issuerStandings } from '../../ca/issuers.ts';
import { addCoverage, type IssuerCoverage, uncoveredText } from './coverage-counts.ts';
import { knownIssuers } from './issuers.ts';
import { findUncovered, type Uncovered } from './queries.ts';

const CHECKSUM = new QueryCache<string>([CERTIFICATE]);
/** It depends on the checksum, so that the certificates that Akamu issues cause no new search. */
const UNCOVERED = new QueryCache<readonly Uncovered[]>([IMPORT_EVIDENCE]);

export const COVERAGE_CHECK = check({
  finds: {
    'imports-uncovered': {
      severity: 'warning',
      scope: 'cluster',
      doc: 'Imported certificates count as valid, although the old CA may have revoked them. Import a [current, complete CRL](import.md#evidence) of that CA, or review the certificates with `akamu cert vouch`.',
    },
  },
  isCostly: true,
  run: async ({ node, reader, authorities, nowMs }) => {
    if (node === 'stopped') return 'unknown';
    if (reader === undefined) return [];
    const issuerIds = knownIssuers(authorities).map(({ ids }) => ids);
    const checksum = await cachedImportChecksum(node, reader);
    const key = [checksum, issuerIds, brokenIssuers(issuerStandings(authorities), nowMs)];
    const uncovered = await UNCOVERED.read(node, { nowMs, key }, (previous) => {
      return previous ?? findUncovered(reader, authorities, nowMs);
    });
    return countUnexpired(uncovered, nowMs).flatMap((issuer) => {
      const text = uncoveredText(issuer);
      const { ca } = issuer;
      return text ? { code: 'imports-uncovered' as const, subject: ca, ca, ...text } : [];
    });
  },
});

/** Changes when a certificate is imported, and when an imported one is revoked or deleted. */
export function cachedImportChecksum(node: ChangeSource, reader: Reader): Promise<string> {
  return CHECKSUM.read(node, {}, (previous) => previous ?? importChecksum(reader));
}

async function importChecksum(reader: Reader): Promise<string> {
  const sql = `SELECT count(*), sum(i.at_ms % 1000003), count(r.id) FROM search_terms i
    LEFT JOIN search_terms r ON r.term = ? AND r.at_ms = i.at_ms AND r.id = i.id WHERE i.term = ?`;
  const [sums = []] = await reader.rows(sql, [TERMS.revoked, TERMS.account + IMPORTED]);
  return sums.join(' ');
}

function countUnexpired(uncovered: readonly Uncovered[], nowMs: number): readonly IssuerCoverage[] {
  const issuers: IssuerCoverage[] = [];
  for (const { coverage, expiriesMs } of uncovered) {
    const count = expiriesMs.findLastIndex((notAfterMs) => notAfterMs > nowMs) + 1;
    if (count > 0) addCoverage(issuers, coverage, count);
  }
  return issuers;
}
