// Checks that a node whose sync with a peer has failed invites reverse syncs when that peer calls.
// Otherwise a one-way firewall would cut it off, and clients alone cannot tell that from a partition.
// Misses: an invitation that the peer ignores; calls that hang but have not failed yet; a needless
// invitation.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { hasFeature } from '../world/release.ts';

const INVARIANT = 'a node that cannot call a peer invites reverse syncs';

interface Link {
  /** The syncs in flight, and the failures since the peer last responded. */
  pending: number;
  failures: number;
}

export function reverseSyncs(): Checker {
  /** By node and peer. */
  const links: { [peer: string]: Link }[] = [];
  const link = (node: number, peer = '') =>
    ((links[node] ??= {})[peer] ??= { pending: 0, failures: 0 });
  const hooks = on({
    start: ({ node }) => void (links[node] = {}),
    step: ({ node, input }) => {
      if (input.kind === 'sync-response') link(node, input.from).pending--;
      // Syncs overlap after a clock jump, and only the latest counts.
      if (input.kind === 'unreachable' && --link(node, input.peer).pending === 0)
        link(node, input.peer).failures++;
    },
    visible: ({ node, effect }) => {
      if (effect.kind === 'send-sync') link(node, effect.peer).pending++;
      if (effect.kind === 'members')
        for (const one of Object.values(links[node]!)) one.failures = 0;
    },
    delivered: ({ message: { to, senderId, content } }) => {
      if (content.kind === 'page') link(to, senderId).failures = 0;
    },
    sent: ({ message }, world) => {
      const { from, to } = message;
      const content = message.original ?? message.content;
      // Only a sync response names a protocol, and only if both nodes have one.
      if (content.kind !== 'page' || !isJsonObject(content.page) || !content.page['protocol'])
        return;
      if (!hasFeature(world.nodes[from]!, 'reverse-syncs')) return;
      const caller = world.nodes[to]!;
      if (!caller.isUp || caller.boot !== content.boot) return;
      // A single failure may be that of a sync from before the last response.
      if (link(from, caller.id).failures < 2) return;
      world.judged();
      if (content.page['reverse'] === true) return;
      return nodeFinding(world, INVARIANT, from, `cannot call n${to}, but sends it no invitation`);
    },
  });
  return { name: 'reverse-syncs', ...hooks };
}
