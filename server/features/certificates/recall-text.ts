// Describes a certificate's recall, for commands and pages.

import { formatDate } from '../../../io/printable.ts';
import type { CertificateRecall } from './queries/recalled.ts';

/** Such as `to be revoked on 2027-01-31`. */
export function revocationText(
  { revokeMs, awaitsReplacement }: CertificateRecall,
  format: (ms: number) => string = formatDate,
): string {
  const when = [
    ...(awaitsReplacement ? ['once replaced'] : []),
    ...(revokeMs === null ? [] : [`on ${format(revokeMs)}`]),
  ];
  return when.length === 0 ? 'no revocation scheduled' : `to be revoked ${when.join(' or ')}`;
}
