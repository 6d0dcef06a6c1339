// The limits that operators put on the timestamp of a peer message. They keep a node with a wrong
// clock out of the cluster. Replay protection does not depend on them (io/peer/channel/replay-guard.ts).

export interface FreshnessLimits {
  /** How far a message's issue time may be from our clock, in either direction. */
  readonly skewToleranceMs: number;
  /** A lower limit for messages from the past, if the operator has set one. */
  readonly maxAgeMs?: number | undefined;
}

/** `ageMs` is our wall clock minus the message's issue time. */
export function isFresh(ageMs: number, { skewToleranceMs, maxAgeMs }: FreshnessLimits): boolean {
  return Math.abs(ageMs) <= skewToleranceMs && ageMs <= (maxAgeMs ?? skewToleranceMs);
}
