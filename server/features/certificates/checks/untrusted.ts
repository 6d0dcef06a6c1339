// Reports the hosts whose chain no longer verifies, until they have renewed.
// Invariant: the finding's command and page list exactly the certificates that it counts.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { IssuerStanding } from '../../../../core/features/ca/standing.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import { type Check, check } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import { issuerStandings } from '../../ca/issuers.ts';
import { countCertificates, type Total } from '../queries/certificate-total.ts';
import { affectedByExpiries } from '../queries/renewals.ts';
import { brokenIssuers } from '../queries/untrusted.ts';

export function untrustedCheck(): Check {
  const cache = new QueryCache<Total & { readonly asOfMs: number }>([CERTIFICATE]);
  return check({
    finds: {
      'certificates-untrusted': {
        severity: 'error',
        scope: 'cluster',
        doc: 'A CA certificate in the chain of some certificates is revoked, withdrawn or expired, so clients reject them.',
      },
    },
    isCostly: true,
    needs: 'running',
    run: async ({ node, reader, authorities, nowMs }) => {
      const issuers = brokenIssuers(issuerStandings(authorities), nowMs);
      if (reader === undefined || issuers.length === 0) return [];
      const search = { state: 'untrusted', notRenewed: true, issuers, limit: 1 } as const;
      const { count, isCapped } = await cache.read(
        node,
        { nowMs, key: issuers },
        async (previous) => {
          const isCurrent =
            previous && !(await mayHaveChanged(reader, issuers, previous.asOfMs, nowMs));
          const total = isCurrent ? previous : await countCertificates(reader, search, nowMs);
          return { ...total, asOfMs: nowMs };
        },
      );
      if (count === 0) return [];
      return [
        {
          code: 'certificates-untrusted',
          message: `The chain of ${isCapped ? 'over ' : ''}${pluralize(count, 'unrenewed certificate')} no longer verifies`,
          fix: 'renew each one. If a host is retired, revoke all its certificates. List them',
          command: 'akamu cert list --state untrusted --not-renewed',
          page: '/certificates?state=untrusted&notRenewed=true',
        },
      ];
    },
  });
}

/** Whether a certificate of these issuers, or its replacement, may have expired since `sinceMs`. */
async function mayHaveChanged(
  reader: Reader,
  issuers: readonly IssuerStanding[],
  sinceMs: number,
  nowMs: number,
): Promise<boolean> {
  const affected = await affectedByExpiries(reader, sinceMs, nowMs);
  if (affected === undefined) return true;
  const records = await loadRecords(reader, CERTIFICATE.name, [...affected]);
  const cas = new Set([...records.values()].map((record) => certificateSpec(record).ca));
  return issuers.some(({ id }) => cas.has(id));
}
