// Checks that a node whose sync with a peer fails or hangs invites reverse syncs when that peer calls.
// Otherwise a one-way firewall would cut it off, and clients alone cannot tell that from a partition.
// While its own calls get through, it must invite none, because polling doubles the messages.
// Misses: an invitation that the peer ignores (reverse-polls.ts).

import { isJsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const INVARIANT = 'a node that cannot call a peer invites reverse syncs';
const NEEDLESS = 'a node that can call a peer invites no reverse syncs';

interface Link {
  /** The syncs in flight, and the failures since the peer last responded. */
  pending: number;
  failures: number;
  /** Since when syncs are in flight, on the node's clock, and what identifies the latest. */
  sentMonoMs: number;
  requestMonoMs?: number | undefined;
  /** No sync has failed or been reversed since the latest one got a direct response. */
  isOpen: boolean;
  /** The only sync in flight was sent directly, and nothing has arrived since that may end it. */
  isUnanswered?: boolean;
}

export function reverseSyncs(): Checker {
  /** By node and peer. */
  const links: { [peer: string]: Link }[] = [];
  const link = (node: number, peer = '') =>
    ((links[node] ??= {})[peer] ??= { pending: 0, failures: 0, sentMonoMs: 0, isOpen: true });
  const hooks = on({
    start: ({ node }) => void (links[node] = {}),
    step: ({ node, input }) => {
      if (input.kind === 'sync-response') {
        const one = link(node, input.from);
        one.isOpen =
          --one.pending === 0 && !input.isReversed && input.requestMonoMs === one.requestMonoMs;
      }
      if (input.kind === 'unreachable') link(node, input.peer).isOpen = false;
      // Syncs overlap after a clock jump, and only the latest counts.
      if (input.kind === 'unreachable' && --link(node, input.peer).pending === 0)
        link(node, input.peer).failures++;
    },
    visible: ({ node, effect }, world) => {
      if (effect.kind === 'send-sync') {
        const one = link(node, effect.peer);
        if (one.pending++ === 0) one.sentMonoMs = world.nodes[node]!.now().monoMs;
        one.requestMonoMs = effect.requestMonoMs;
        one.isUnanswered = one.isOpen && one.pending === 1;
      }
      if (effect.kind === 'members') for (const one of Object.values(links[node]!)) forgive(one);
    },
    delivered: ({ message: { to, senderId, content } }) => {
      if (content.kind === 'page') forgive(link(to, senderId));
    },
    sent: ({ message }, world) => {
      const { from, to } = message;
      const content = message.original ?? message.content;
      // Only a sync response names a protocol.
      if (content.kind !== 'page' || !isJsonObject(content.page) || !content.page['protocol'])
        return;
      const caller = world.nodes[to]!;
      if (!caller.isUp || caller.boot !== content.boot) return;
      const { failures, isOpen, isUnanswered, pending, sentMonoMs } = link(from, caller.id);
      const { isStalled } = world.nodes[from]!;
      const waitedMs = pending === 0 ? 0 : world.nodes[from]!.now().monoMs - sentMonoMs;
      const isSlow = waitedMs >= LIMITS.directSyncMs;
      if (isOpen && !isStalled && !isSlow && content.page['reverse'] === true)
        return nodeFinding(world, NEEDLESS, from, `can call n${to}, but sends it an invitation`);
      // A single failure may be that of a sync from before the last response.
      if (failures < 2 && !(isSlow && isUnanswered)) return;
      world.judged();
      if (content.page['reverse'] === true) return;
      return nodeFinding(world, INVARIANT, from, `cannot call n${to}, but sends it no invitation`);
    },
  });
  return { name: 'reverse-syncs', ...hooks };
}

/** Notes that the node may no longer count its calls as failing. */
function forgive(link: Link): void {
  link.failures = 0;
  link.isUnanswered = false;
}
