// Polls until a condition holds. The limit only catches a hang, so it is generous.

import { setTimeout as sleep } from 'node:timers/promises';

/** Rejects with the message from `why` once `limitMs` have passed. */
export async function until(
  holds: () => boolean | Promise<boolean>,
  why: () => string,
  limitMs: number = 60_000,
  pollMs: number = 10,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  while (!(await holds())) {
    if (performance.now() > endMs) throw new Error(why());
    await sleep(pollMs);
  }
}
