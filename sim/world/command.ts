// Sends one command to a node, with a timeout, and paces retries.
// Invariant: `replied` is called exactly once.

import { MS } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import type { Reply } from './observation.ts';
import type { OpenRequest, World } from './world.ts';

/** The longest pause before a retry. In a run of days, little changes between rounds of gossip. */
export function retryPauseUs(usualUs: number, { gossipIntervalMs }: Options): number {
  return Math.max(usualUs, (gossipIntervalMs * MS) / 10);
}

/** `replied` gets undefined on timeout. */
export function sendWithTimeout(
  world: World,
  send: (replied: (reply: Reply) => void) => OpenRequest,
  replied: (reply: Reply | undefined) => void,
): void {
  let isOver = false;
  const end = (reply: Reply | undefined): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    replied(reply);
  };
  const timer = world.schedule(world.nowUs + world.options.clientTimeoutMs * MS, () => {
    call.abandon();
    end(undefined);
  });
  const call = send(end);
}
