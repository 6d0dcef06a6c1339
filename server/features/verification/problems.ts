// Turns the verdict on a sample into a problem of its group: how many certificates it affects, and
// the search that lists them.
// Invariant: a certificate that was renewed, or that `certificates-untrusted` counts, is no problem.

import { type IssuerStanding, standingOf } from '../../../core/features/ca/standing.ts';
import { DAY_MS, pluralize } from '../../../core/lib/time.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { countCertificates, type Total } from '../certificates/queries/certificate-total.ts';
import type { CertificateSearch } from '../certificates/queries/certificates.ts';
import type { Sample } from './groups.ts';
import type { Diagnosis, Expiry, Success, Verdict, VerificationFailure } from './verify.ts';

export interface Problem extends Diagnosis {
  readonly outcome: VerificationFailure['outcome'] | 'expiring' | 'broken-url';
  readonly sample: Sample;
  readonly search: CertificateSearch;
  readonly total: Total;
  /** Such as `3 revoked certificates from CA "default"`. */
  readonly affected: string;
}

const MAX_WARNING_MS = 30 * DAY_MS;

export async function findProblem(
  reader: Reader,
  sample: Sample,
  verdict: Verdict,
  issuers: readonly IssuerStanding[],
  nowMs: number,
): Promise<Problem | undefined> {
  const found =
    verdict.outcome === 'ok'
      ? (nearExpiry(verdict.expiries, sample, nowMs) ?? brokenUrlOf(verdict))
      : verdict;
  if (found === undefined || isMoot(sample, issuers, nowMs)) return undefined;
  const { group, isRevoked, ca } = sample;
  const search: CertificateSearch = {
    group,
    issuers,
    limit: 1,
    soonest: true,
    ...(isRevoked
      ? { state: 'revoked', endsAfterMs: startOfDay(nowMs) }
      : { state: 'valid', notRenewed: true }),
    ...('untilMs' in found && { endsAfterMs: startOfDay(found.untilMs) }),
  };
  const { count, isCapped } = await countCertificates(reader, search, nowMs);
  if (count === 0) return undefined;
  const counted = pluralize(count, isRevoked ? 'revoked certificate' : 'certificate');
  const affected = `${isCapped ? 'over ' : ''}${counted} from CA "${ca}"`;
  return { ...found, sample, search, total: { count, isCapped }, affected };
}

/** When a warning about this expiry begins. A short-lived CRL gets a third of its lifetime. */
export function warningTimeMs({ fromMs, untilMs }: Expiry): number {
  return untilMs - Math.min(MAX_WARNING_MS, (untilMs - fromMs) / 3);
}

/** The first part of the chain that expires soon, and before the sample. */
function nearExpiry(expiries: readonly Expiry[], { certificate }: Sample, nowMs: number) {
  const [first] = expiries
    .filter((each) => each.untilMs < certificate.notAfterMs && warningTimeMs(each) <= nowMs)
    .sort((a, b) => a.untilMs - b.untilMs);
  return first && { ...first, outcome: 'expiring' as const };
}

function brokenUrlOf({ brokenUrl }: Success) {
  return brokenUrl && { ...brokenUrl, outcome: 'broken-url' as const };
}

/** Whether its key was revoked or withdrawn, which ends the trust in all of its certificates. */
function isMoot({ ca }: Sample, issuers: readonly IssuerStanding[], nowMs: number): boolean {
  return [0, nowMs].every((issuedMs) => {
    const certificate = { ca, issuedMs, notAfterMs: Infinity, isRevoked: false };
    return standingOf(certificate, issuers, nowMs) === 'untrusted';
  });
}

/** The command that lists the certificates names a date. */
function startOfDay(ms: number): number {
  return ms - (ms % DAY_MS);
}
