// Reports the imported certificates that no CRL covers, until one does or an administrator vouches.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { IMPORT_EVIDENCE } from '../../../../core/features/revocation/evidence.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { check } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import { brokenIssuers } from '../../acme/queries/untrusted.ts';
import { type Authorities, issuerStandings } from '../../ca/issuers.ts';
import { addCoverage, type IssuerCoverage, uncoveredText } from './coverage-counts.ts';
import { knownIssuers } from './issuers.ts';
import { findUncovered, type Uncovered } from './queries.ts';

const UNCOVERED = new QueryCache<readonly Uncovered[]>([CERTIFICATE, IMPORT_EVIDENCE]);

/** The state of each database when everything was last found to be covered. */
const coveredStates = new WeakMap<Reader, string>();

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
    const key = [issuerIds, brokenIssuers(issuerStandings(authorities), nowMs)];
    const uncovered = await UNCOVERED.read(node, { nowMs, key }, (previous) => {
      return previous ?? searchUnlessCovered(reader, authorities, nowMs);
    });
    return countUnexpired(uncovered, nowMs).flatMap((issuer) => {
      const text = uncoveredText(issuer);
      const { ca } = issuer;
      return text ? { code: 'imports-uncovered' as const, subject: ca, ca, ...text } : [];
    });
  },
});

/** Once everything is covered, the certificates that Akamu issues cause no further search. */
async function searchUnlessCovered(
  reader: Reader,
  authorities: Authorities,
  nowMs: number,
): Promise<readonly Uncovered[]> {
  const state = await stateOf(reader, authorities);
  if (coveredStates.get(reader) === state) return [];
  const uncovered = await findUncovered(reader, authorities, nowMs);
  if (uncovered.length === 0) coveredStates.set(reader, state);
  return uncovered;
}

/** A cheap checksum of the inputs that can uncover a certificate. Time alone cannot. */
async function stateOf(reader: Reader, authorities: Authorities): Promise<string> {
  const sql = `SELECT count(*), sum(at_ms % 1000003), (SELECT count(*) FROM records WHERE kind = ?)
    FROM search_terms WHERE term = ?`;
  const [sums = []] = await reader.rows(sql, [IMPORT_EVIDENCE.name, TERMS.account + IMPORTED]);
  return [...sums, ...knownIssuers(authorities).map(({ id }) => id)].join(' ');
}

function countUnexpired(uncovered: readonly Uncovered[], nowMs: number): readonly IssuerCoverage[] {
  const issuers: IssuerCoverage[] = [];
  for (const { coverage, expiriesMs } of uncovered) {
    const count = expiriesMs.findLastIndex((notAfterMs) => notAfterMs > nowMs) + 1;
    if (count > 0) addCoverage(issuers, coverage, count);
  }
  return issuers;
}
