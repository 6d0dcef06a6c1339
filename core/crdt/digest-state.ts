// The digest after changes, and beside it that of a walk over all records (count.ts), which finds out
// what the database really holds.
// Invariant: a record counts once in the walk. What lies before it is skipped here, and what changes
// make lies behind it or beyond where it ends.

import { advance, type Digest, type KeyedHash, type Step } from './digest.ts';
import type { Dot, Record } from './record.ts';
import type { Schema } from './schema.ts';
import { covers, type VersionVector } from './version-vector.ts';

/** The walk: events beyond `from` and up to `to` are not in `sums` yet. */
export interface Scrub {
  readonly from: VersionVector;
  readonly to: VersionVector;
  readonly sums: Digest['sums'];
}

/** What a replica knows of its contents as a whole. */
export interface DigestState {
  readonly digest: Digest;
  /** The digest speaks for all records; false after a life alone, which keeps none. */
  readonly hasDigest: boolean;
  /** All records are being counted anew; not persisted. */
  readonly scrub: Scrub | null;
}

/** The digests after some changes. */
export function digestAfter(
  {
    schema,
    digest,
    hasDigest: isCounted,
    scrub: recount,
  }: DigestState & { readonly schema: Schema },
  hash: KeyedHash,
  steps: readonly Step[],
): DigestState {
  if (steps.length === 0) return { digest, hasDigest: isCounted, scrub: recount };
  const after = isCounted ? advance(schema, digest, hash, steps) : digest;
  if (recount === null) return { digest: after, hasDigest: isCounted, scrub: recount };
  const known = (record: Record | undefined): Record | undefined => {
    return record && !isOpen(recount, record.dot) ? record : undefined;
  };
  const counted = steps.map(({ before, after }) => ({
    before: known(before),
    after: known(after),
  }));
  const { sums } = advance(schema, { ...digest, sums: recount.sums }, hash, counted);
  return { digest: after, hasDigest: isCounted, scrub: { ...recount, sums } };
}

function isOpen({ from, to }: Scrub, dot: Dot): boolean {
  return covers(to, dot) && !covers(from, dot);
}
