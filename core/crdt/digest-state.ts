// Applies record changes to the digest and the sketch, and to those of a running scrub (scrub.ts).
// Invariant: a scrub counts each record once. Versions that it has yet to reach are skipped here,
// and a new version has a dot that it has passed or that is beyond its end.

import { advance, type Digest, type KeyedHash, type Step } from './digest.ts';
import type { Dot, StoredRecord } from './record.ts';
import type { Schema } from './schema.ts';
import { type Sketch, sketchAfter } from './sketch.ts';
import { covers, type VersionVector } from './version-vector.ts';

/** A scrub in progress. Dots after `from` and up to `to` are not in `sums` yet. */
export interface Scrub {
  readonly from: VersionVector;
  readonly to: VersionVector;
  readonly sums: Digest['sums'];
  readonly sketch: Sketch | null;
}

export interface DigestState {
  readonly digest: Digest;
  /** The digest covers all records. False from a write without the hash until the next scrub ends. */
  readonly hasDigest: boolean;
  /** The scrub in progress, if any. Not persisted. */
  readonly scrub: Scrub | null;
  /** Exists only around a repair. Not persisted. */
  readonly sketch: Sketch | null;
}

/** The digest and the scrub after these changes. */
export function digestAfter(
  state: DigestState & { readonly schema: Schema },
  hash: KeyedHash,
  steps: readonly Step[],
): DigestState {
  const { schema, digest, hasDigest, sketch, scrub: progress } = state;
  if (steps.length === 0) return { digest, hasDigest, sketch, scrub: progress };
  const changed = {
    digest: hasDigest ? advance(schema, digest, hash, steps) : digest,
    hasDigest,
    sketch: sketchAfter(schema, sketch, hash, steps),
    scrub: progress,
  };
  if (progress === null) return changed;
  const known = (record: StoredRecord | undefined): StoredRecord | undefined => {
    return record && !isOpen(progress, record.dot) ? record : undefined;
  };
  const counted = steps.map(({ before, after }) => ({
    before: known(before),
    after: known(after),
  }));
  return { ...changed, scrub: scrubAfter(state, progress, hash, counted) };
}

/** The scrub after it has counted these changes. */
export function scrubAfter(
  { schema, digest }: DigestState & { readonly schema: Schema },
  progress: Scrub,
  hash: KeyedHash,
  steps: readonly Step[],
): Scrub {
  const { sums } = advance(schema, { ...digest, sums: progress.sums }, hash, steps);
  return { ...progress, sums, sketch: sketchAfter(schema, progress.sketch, hash, steps) };
}

function isOpen({ from, to }: Scrub, dot: Dot): boolean {
  return covers(to, dot) && !covers(from, dot);
}
