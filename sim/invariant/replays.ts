// Checks that no node serves a peer's request twice, even across restarts.
// Misses: a replay whose first delivery was served, but not answered before a crash. Handshakes may
// be replayed.

import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const INVARIANT = "a peer's request is served at most once";

export function replays(): Checker {
  /** The exchanges that were answered, by the caller's machine and process. */
  const served: Set<number>[][] = [];
  const hooks = on({
    sent: ({ message: { from, to, content } }, world) => {
      if (content.kind !== 'page' && content.kind !== 'relayed') return;
      world.judged();
      const { boot, exchange } = content;
      const exchanges = ((served[to] ??= [])[boot] ??= new Set());
      if (exchanges.has(exchange))
        return nodeFinding(world, INVARIANT, from, `serves request ${exchange} of n${to} again`);
      exchanges.add(exchange);
      return undefined;
    },
  });
  return { name: 'replays', ...hooks };
}
