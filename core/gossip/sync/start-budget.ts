// Limits how often a cluster node starts, because each start adds an origin to every version vector.
// It is a token bucket whose credit is time. The credit is stored together with the time of its last
// update, so that a clock that is set back costs a healthy node nothing.
// Invariant: no wait is longer than one interval, whatever the clock does.

import { LIMITS } from '../../lib/limits.ts';

export interface StartBudget {
  /** A start costs `startIntervalMs` of it. */
  readonly creditMs: number;
  /** The wall-clock time up to which the credit was counted. */
  readonly atMs: number;
}

export interface StartPlan {
  readonly waitMs: number;
  /** To be stored before a wait, so that the next process continues it if this one is killed. */
  readonly waiting: StartBudget;
  /** To be stored after the wait, and before the node takes its origin. */
  readonly started: StartBudget;
}

/** `stored` is undefined at the first start. */
export function planStart(stored: StartBudget | undefined, nowMs: number): StartPlan {
  const costMs = LIMITS.startIntervalMs;
  const fullMs = LIMITS.freeStarts * costMs;
  const earnedMs = stored ? stored.creditMs + Math.max(0, nowMs - stored.atMs) : fullMs;
  const creditMs = Math.min(earnedMs, fullMs);
  const waitMs = Math.max(0, costMs - creditMs);
  return {
    waitMs,
    waiting: { creditMs, atMs: nowMs },
    started: { creditMs: creditMs + waitMs - costMs, atMs: nowMs + waitMs },
  };
}
