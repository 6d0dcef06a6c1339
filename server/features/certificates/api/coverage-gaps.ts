// Marks the imported certificates that count as valid, although their old CA may have revoked them.
// Never here: which certificates a CRL covers (server/features/revocation/import/queries.ts).

import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { CertificateItem } from '../queries/certificates.ts';

/** Why no CRL covers each of these imported certificates, by serial number. Omits the covered ones. */
export type CoverageGaps = (serials: readonly string[]) => Promise<ReadonlyMap<string, string>>;

declare module '../../../api/route.ts' {
  interface ServerSide {
    readonly coverageGaps: CoverageGaps;
  }
}

export async function withCoverageGaps<T extends CertificateItem>(
  items: readonly T[],
  findGaps: CoverageGaps,
): Promise<readonly T[]> {
  const imported = items.filter(({ account, state }) => account === IMPORTED && state === 'valid');
  if (imported.length === 0) return items;
  const gaps = await findGaps(imported.map(({ serial }) => serial));
  return items.map((item) => {
    const coverageGap = gaps.get(item.serial);
    return coverageGap === undefined ? item : { ...item, coverageGap };
  });
}
