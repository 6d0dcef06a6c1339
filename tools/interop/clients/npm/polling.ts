// Polling options for the programs that use acme-client, whose default pause is five seconds.
// Invariant: they give up before their time limit, so a challenge that stays pending is never
// mistaken for a slow program.

/** About a minute in all. */
export const POLLING = { backoffMin: 100, backoffMax: 1_000, backoffAttempts: 64 } as const;
