// An operator's command that ends a node's doubt about its clock.
// Invariant: it works only if the operator's time agrees with the node's.

import { isLargeGap } from '../../gossip/clocks/clock-jumps.ts';
import { formatTime } from '../../lib/time.ts';
import { trustClock } from '../../runtime/clock-guard.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from './app.ts';
import { audit } from './events.ts';

export function confirmClock(
  tx: Transaction,
  { timeMs }: { readonly timeMs: number },
  by: string | undefined,
) {
  const { wallMs } = tx.now;
  if (isLargeGap(timeMs - wallMs)) {
    const error = `the node's time is ${formatTime(wallMs)}, not ${formatTime(timeMs)}`;
    return refusal('conflict', error, "correct the clock on the node's host");
  }
  audit(tx, { kind: 'clock-confirmed', by });
  for (const effect of trustClock(tx.node)) tx.emit(effect);
  return done({ timeMs: Math.floor(wallMs) });
}
