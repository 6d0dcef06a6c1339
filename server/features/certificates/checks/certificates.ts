// Warns of certificates that are about to expire unrenewed, or recently did.
// Invariant: a finding's command and page list exactly the certificates that it counts.

import { compareText } from '../../../../core/crdt/canonical.ts';
import { ACCOUNT, CERTIFICATE, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { formatDate, truncateList } from '../../../../io/printable.ts';
import { type Check, check, listDetails } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import { type Named, shownNames } from '../queries/names.ts';
import { MISSED_DAYS, RENEWAL_STATES, type RenewalState } from '../queries/states.ts';
import {
  needingRenewal,
  scanUnrenewed,
  type Unrenewed,
  type UnrenewedScan,
} from '../queries/unrenewed.ts';

const HOUR_MS = 3_600_000;
const MAX_LISTED = 50;
const MAX_NAMES = 3;

export function certificateCheck(): Check {
  const cache = new QueryCache<UnrenewedScan>([CERTIFICATE, ACCOUNT, ORDER]);
  return check({
    finds: {
      'certificates-overdue': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          'A certificate is about to expire, and its client should have renewed it by now. This ' +
          'is reported in the last sixth of its lifetime, but at most 14 days ahead: 4 hours ' +
          'ahead for a 24-hour certificate. A dry run counts as a renewal and ' +
          '[hides its host](../reference/search.md#unrenewed-certificates), so test certbot with ' +
          '`--force-renewal`.',
      },
      'certificates-expired': {
        severity: 'warning',
        scope: 'cluster',
        doc: `A certificate expired in the last ${MISSED_DAYS} days without being renewed. Renew it. If the host is retired, revoke all its certificates.`,
      },
    },
    isCostly: true,
    needs: 'running',
    run: async ({ node, reader, metrics, nowMs }) => {
      if (reader === undefined) return [];
      const { found } = await cache.read(node, { nowMs }, (previous) =>
        scanUnrenewed(reader, nowMs, previous),
      );
      // Unlike the finding, the gauge includes the certificates that need no renewal.
      const gauge = found.filter(({ renewal }) => renewal === 'overdue').length;
      metrics.set('akamu_certificates_renewal_overdue', gauge);
      return RENEWAL_STATES.flatMap((state) => {
        const due = needingRenewal(found, state);
        if (due.length === 0) return [];
        return { ...headline(state, due.length), ...describe(due, state, nowMs) };
      });
    },
  });
}

function headline(state: RenewalState, count: number) {
  if (state === 'missed') {
    const message = `${pluralize(count, 'certificate')} expired unrenewed in the last ${MISSED_DAYS} days`;
    return { code: 'certificates-expired', message } as const;
  }
  const subject =
    count === 1
      ? '1 certificate expires soon and has'
      : `${count} certificates expire soon and have`;
  const message = `${subject} not been renewed`;
  return { code: 'certificates-overdue', alertId: 'certificates', message } as const;
}

function describe(found: readonly Unrenewed[], state: RenewalState, nowMs: number) {
  // The next to expire, or the latest outage. Every node must list them in the same order.
  const distanceMs = ({ notAfterMs }: Unrenewed): number => Math.abs(notAfterMs - nowMs);
  const sorted = found.toSorted(
    (a, b) => distanceMs(a) - distanceMs(b) || compareText(a.serial, b.serial),
  );
  return {
    ...listDetails(sorted, MAX_LISTED, certificateLine),
    fix: 'renew each one. If a host is retired, revoke all its certificates. List them',
    command: `akamu cert list --renewal ${state}`,
    page: `/certificates?renewal=${state}${state === 'overdue' ? '&soonest=true' : ''}`,
    staleBeforeMs: found.reduce((max, each) => Math.max(max, staleBeforeMs(each, nowMs)), 0),
  };
}

/** Further certificates are notified at most hourly, unless one would expire in the meantime. */
function staleBeforeMs({ renewal, sinceMs, notAfterMs }: Unrenewed, nowMs: number): number {
  const isUrgent = renewal === 'overdue' && notAfterMs <= nowMs + HOUR_MS;
  return isUrgent ? sinceMs : Math.min(sinceMs, nowMs - HOUR_MS);
}

export function certificateLine(
  certificate: Named & Pick<Unrenewed, 'notAfterMs' | 'serial'>,
): string {
  const { notAfterMs, serial } = certificate;
  const names = shownNames(certificate);
  return `${formatDate(notAfterMs)}  ${truncateList(names, MAX_NAMES).join(', ')}  (${serial.slice(0, 12)})`;
}
