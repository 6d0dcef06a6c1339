// When a challenge that failed is tried again (RFC 8555 §8.2). What a client publishes often shows a
// moment later, and sometimes half a minute: name servers copy zones, ingress controllers start. So
// the pauses double, up to the ten seconds that the RFC speaks of. How often it was tried stands in
// the record, so that every node can tell a client when the next attempt is, and a node that takes over
// or starts again goes on where the last one was.
// Invariant: the pauses of one challenge never add up to `validationRetryMs`.

import type { Last } from '../crdt/lattice.ts';
import type { Draft } from '../crdt/record.ts';

/** From the end of the first attempt to the second. */
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 10_000;

/** How many attempts have failed: each wrote its error. */
export function failuresOf({ fields }: Draft): number {
  return (fields['error'] as Last | undefined)?.version ?? 0;
}

/** The pause after so many failures. */
export function pauseMs(failures: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** (failures - 1), LONGEST_PAUSE_MS);
}

/** All pauses up to that one. */
export function pausesMs(failures: number): number {
  const doubled = Math.min(failures, Math.ceil(Math.log2(LONGEST_PAUSE_MS / FIRST_PAUSE_MS)));
  return FIRST_PAUSE_MS * (2 ** doubled - 1) + LONGEST_PAUSE_MS * (failures - doubled);
}

/** What a client is told that looks at a challenge under way: the next attempt is over by then. */
export function retryAfterSecs(authorization: Draft): number {
  return Math.max(1, Math.ceil(pauseMs(failuresOf(authorization)) / 1000));
}
