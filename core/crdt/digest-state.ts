// Applies record changes to the digest, and to the partial digest of a running scrub (scrub.ts).
// Invariant: a scrub counts each record once. Versions that it has yet to reach are skipped here,
// and a new version has a dot that it has passed or that is beyond its end.

import { advance, type Digest, type KeyedHash, type Step } from './digest.ts';
import type { Dot, Record } from './record.ts';
import type { Schema } from './schema.ts';
import { covers, type VersionVector } from './version-vector.ts';

/** A scrub in progress. Dots after `from` and up to `to` are not in `sums` yet. */
export interface Scrub {
  readonly from: VersionVector;
  readonly to: VersionVector;
  readonly sums: Digest['sums'];
}

export interface DigestState {
  readonly digest: Digest;
  /** The digest covers all records. False after single-node mode, which keeps no digest. */
  readonly hasDigest: boolean;
  /** The scrub in progress, if any. Not persisted. */
  readonly scrub: Scrub | null;
}

/** The digest and the scrub after these changes. */
export function digestAfter(
  {
    schema,
    digest,
    hasDigest: isCounted,
    scrub: progress,
  }: DigestState & { readonly schema: Schema },
  hash: KeyedHash,
  steps: readonly Step[],
): DigestState {
  if (steps.length === 0) return { digest, hasDigest: isCounted, scrub: progress };
  const after = isCounted ? advance(schema, digest, hash, steps) : digest;
  if (progress === null) return { digest: after, hasDigest: isCounted, scrub: progress };
  const known = (record: Record | undefined): Record | undefined => {
    return record && !isOpen(progress, record.dot) ? record : undefined;
  };
  const counted = steps.map(({ before, after }) => ({
    before: known(before),
    after: known(after),
  }));
  const { sums } = advance(schema, { ...digest, sums: progress.sums }, hash, counted);
  return { digest: after, hasDigest: isCounted, scrub: { ...progress, sums } };
}

function isOpen({ from, to }: Scrub, dot: Dot): boolean {
  return covers(to, dot) && !covers(from, dot);
}
