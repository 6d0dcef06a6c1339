// The digest after changes, and beside it that of a walk over all records (count.ts), which finds out
// what the database really holds.
// Invariant: a record counts once in the walk. What lies before it is skipped here, and what changes
// make lies behind it or beyond where it ends.

import type { Dot, Record } from '../record/record.ts';
import { advance, type Digest, type KeyedHash, type Step } from './digest.ts';
import { covers, type VersionVector } from './version-vector.ts';

/** The walk: events beyond `from` and up to `to` are not in `sums` yet. */
export interface Recount {
  readonly from: VersionVector;
  readonly to: VersionVector;
  readonly sums: Digest['sums'];
}

/** What a replica knows of its contents as a whole. */
export interface Counted {
  readonly digest: Digest;
  /** The digest speaks for all records; false after a life alone, which keeps none. */
  readonly isCounted: boolean;
  /** All records are being counted anew; not persisted. */
  readonly recount: Recount | null;
}

/** The digests after some changes. */
export function digestAfter(
  { digest, isCounted, recount }: Counted,
  hash: KeyedHash,
  steps: readonly Step[],
): Counted {
  if (steps.length === 0) return { digest, isCounted, recount };
  const after = isCounted ? advance(digest, hash, steps) : digest;
  if (recount === null) return { digest: after, isCounted, recount };
  const known = (record: Record | undefined): Record | undefined => {
    return record && !isOpen(recount, record.dot) ? record : undefined;
  };
  const counted = steps.map(({ before, after }) => ({
    before: known(before),
    after: known(after),
  }));
  const { sums } = advance({ ...digest, sums: recount.sums }, hash, counted);
  return { digest: after, isCounted, recount: { ...recount, sums } };
}

function isOpen({ from, to }: Recount, dot: Dot): boolean {
  return covers(to, dot) && !covers(from, dot);
}
