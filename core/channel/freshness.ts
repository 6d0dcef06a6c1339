// The limits that operators put on the timestamp of a peer message. They keep a node with a wrong
// clock out of the cluster. Replay protection does not depend on them (replay-guard.ts).

import { formatOffset } from '../lib/time.ts';
import { ChannelRefusal } from './refusal.ts';

export interface FreshnessLimits {
  /** How far a message's issue time may be from our clock, in either direction. */
  readonly skewToleranceMs: number;
  /** A lower limit for messages from the past, if the operator has set one. */
  readonly maxAgeMs?: number | undefined;
}

/** Both times are wall-clock Unix ms. Fails with `freshness`. */
export function requireFresh(issueMs: number, nowMs: number, limits: FreshnessLimits): void {
  const { skewToleranceMs, maxAgeMs = skewToleranceMs } = limits;
  const ageMs = nowMs - issueMs;
  if (Math.abs(ageMs) <= skewToleranceMs && ageMs <= maxAgeMs) return;
  const detail = `issued ${formatOffset(ageMs)} ${ageMs < 0 ? 'ahead' : 'ago'}`;
  throw new ChannelRefusal('freshness', detail, issueMs);
}
