// Counts the imported certificates that a CRL covers, and those that none does, for the import's
// report, the finding and `akamu cert vouch`.

import {
  type Coverage,
  type Gap,
  MAX_CRL_AGE_MS,
} from '../../../../core/features/revocation/coverage.ts';
import { DAY_MS, pluralize } from '../../../../core/lib/time.ts';
import { formatSecond } from '../../../../io/printable.ts';

/** The certificates of one issuer. A date is that of the oldest CRL that any of them relies on. */
export interface IssuerCoverage {
  readonly ca: string;
  covered: number;
  asOfMs: number | null;
  vouched: number;
  readonly uncovered: { readonly gap: Gap; count: number; asOfMs: number | null }[];
}

export const GAP_TEXTS: { readonly [gap in Gap]: string } = {
  'no-crl': 'no complete CRL was imported',
  'no-delta': 'a delta CRL is missing',
  'on-hold': 'on hold in the CRL',
  'issued-later': 'issued after the CRL',
  outdated: `the CRL was expired or over ${MAX_CRL_AGE_MS / DAY_MS} days old`,
};

export function addCoverage(
  issuers: IssuerCoverage[],
  { ca, gap, asOfMs }: Coverage & { readonly ca: string },
  count = 1,
): void {
  const issuer =
    issuers.find((each) => each.ca === ca) ??
    appended(issuers, { ca, covered: 0, asOfMs: null, vouched: 0, uncovered: [] });
  if (gap !== undefined) {
    const group =
      issuer.uncovered.find((each) => each.gap === gap) ??
      appended(issuer.uncovered, { gap, count: 0, asOfMs: null });
    group.count += count;
    if (asOfMs !== undefined) group.asOfMs = Math.min(asOfMs, group.asOfMs ?? asOfMs);
  } else if (asOfMs !== undefined) {
    issuer.covered += count;
    issuer.asOfMs = Math.min(asOfMs, issuer.asOfMs ?? asOfMs);
  } else issuer.vouched += count;
}

/** What is wrong with an issuer's certificates; undefined if all are covered. */
export function uncoveredText({ ca, uncovered }: IssuerCoverage) {
  if (uncovered.length === 0) return undefined;
  const total = uncovered.reduce((sum, { count }) => sum + count, 0);
  return {
    message: `CA "${ca}" has ${pluralize(total, 'imported certificate')} that may have been revoked`,
    details: uncovered.map(({ gap, count, asOfMs }) => {
      const date = asOfMs === null ? '' : ` (dated ${formatSecond(asOfMs)})`;
      return `${pluralize(count, 'certificate')}: ${GAP_TEXTS[gap]}${date}`;
    }),
    fix: 'import a fresh CRL from the old CA, or revoke those that you doubt and vouch for the rest. To list them, run',
    command: `akamu cert vouch --ca ${ca}`,
  };
}

function appended<T>(list: T[], item: NoInfer<T>): T {
  list.push(item);
  return item;
}
