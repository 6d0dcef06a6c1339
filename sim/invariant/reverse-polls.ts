// Checks the other side of reverse-syncs.ts: a node polls a peer that has invited it, and sends no
// more polls than it has got invitations. The response to a poll may be one too.
// Misses: an ignored invitation from a peer that this process has polled before.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const INVARIANT = 'a node polls a peer if it is invited, and only then';

interface AtNode {
  /** The invitations that no poll has used. */
  invitations: number;
  /** The peers that it has polled. */
  readonly polled: Set<string>;
  /** The channel seals messages only to these. */
  members?: readonly { readonly node: string }[];
  /** An invitation that must lead to a poll at once. */
  due?: { readonly peer: string; readonly atUs: number } | undefined;
}

export function reversePolls(): Checker {
  const nodes: (AtNode | undefined)[] = [];
  const hooks = on({
    start: ({ node }) => {
      nodes[node] = { invitations: 0, polled: new Set() };
    },
    delivered: ({ message: { to, content } }) => {
      // A poll is sent again if its peer has restarted.
      const isRetried = content.kind === 'unreachable' && content.rejection?.refusal === 'boot';
      const at = (isRetried || (content.kind === 'page' && invites(content.page))) && nodes[to];
      if (at) at.invitations++;
    },
    sent: ({ message }, world) => {
      const { from, to } = message;
      const content = message.original ?? message.content;
      if (content.kind !== 'ask' || !isJsonObject(content.ask) || !('reverse' in content.ask))
        return;
      world.judged();
      const at = nodes[from]!;
      at.polled.add(world.nodes[to]!.id);
      at.due = undefined;
      if (at.invitations-- > 0) return;
      return nodeFinding(world, INVARIANT, from, `polls n${to} without an invitation`);
    },
    step: ({ node, input, effects, atUs }, world) => {
      const at = nodes[node]!;
      const { due } = at;
      if (due !== undefined && atUs > due.atUs) {
        at.due = undefined;
        // A call is not sent if another node has taken the peer's URL.
        const isGone = !world.nodes.some(({ id }) => id === due.peer);
        const hadClone = [due.peer, world.nodes[node]!.id].some((id) =>
          world.ledger.wasDisplaced(id),
        );
        if (world.excused('displaced-member', isGone || hadClone)) return;
        return nodeFinding(world, INVARIANT, node, `ignores the invitation of ${due.peer}`);
      }
      for (const effect of effects) if (effect.kind === 'members') at.members = effect.members;
      if (input.kind !== 'sync-response' || input.isReversed || !invites(input.page)) return;
      if (at.members?.every((each) => each.node !== input.from)) return;
      if (!at.polled.has(input.from)) at.due = { peer: input.from, atUs };
      return undefined;
    },
  });
  return { name: 'reverse-polls', ...hooks };
}

function invites(page: unknown): boolean {
  return isJsonObject(page) && page['reverse'] === true;
}
