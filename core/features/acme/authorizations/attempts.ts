// The retry schedule for failed challenges (RFC 8555 §8.2). A client's response can take up to half
// a minute to appear, while name servers copy zones or ingress controllers start. So the delay
// doubles, up to the RFC's ten seconds. The attempt count is in the record, so any node can tell
// the client when to poll, and the schedule survives a takeover or a restart.
// Invariant: the delays of one challenge add up to less than `validationRetryMs`.

import type { Draft } from '../../../crdt/record.ts';
import { AUTHORIZATION } from '../records/kinds.ts';

/** From the end of the first attempt to the second. */
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 10_000;

/** The number of failed attempts: each one wrote a new version of `error`. */
export function countFailures(authorization: Draft): number {
  return AUTHORIZATION.stored(authorization, 'error')?.version ?? 0;
}

/** The delay after this many failures. */
export function pauseMs(failures: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** (failures - 1), LONGEST_PAUSE_MS);
}

/** The sum of all delays up to and including that one. */
export function pausesMs(failures: number): number {
  const doubled = Math.min(failures, Math.ceil(Math.log2(LONGEST_PAUSE_MS / FIRST_PAUSE_MS)));
  return FIRST_PAUSE_MS * (2 ** doubled - 1) + LONGEST_PAUSE_MS * (failures - doubled);
}

/** Retry-After for a challenge in progress: long enough for the next attempt to have run. */
export function retryAfterSecs(authorization: Draft): number {
  return Math.max(1, Math.ceil(pauseMs(countFailures(authorization)) / 1000));
}
