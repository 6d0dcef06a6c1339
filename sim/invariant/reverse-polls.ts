// Checks the other side of reverse-syncs.ts: a node polls a peer that has invited it, and sends no
// more polls than it has got invitations. The response to a poll may be one too.
// Misses: an invitation that is ignored while an earlier poll may still be in flight.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { MS } from '../lib/clock.ts';

const INVARIANT = 'a node polls a peer if it is invited, and only then';
/** The sync that a poll returns is served within this time. */
const REPLY_MS = 10_000;

interface AtNode {
  /** The invitations that no poll has used. */
  invitations: number;
  /** By peer, the time of the latest poll. */
  readonly polledUs: Map<string, number>;
  /** The process was paused or has stalled, which delays the end of a poll or the step after it. */
  wasDelayed?: true;
  /** An invitation that must lead to a poll at once. */
  due?: { readonly peer: string; readonly atUs: number } | undefined;
}

export function reversePolls(): Checker {
  const nodes: (AtNode | undefined)[] = [];
  const hooks = on({
    start: ({ node }) => {
      nodes[node] = { invitations: 0, polledUs: new Map() };
    },
    fault: ({ decision }) => {
      const at = decision.kind === 'pause' && nodes[decision.node];
      if (at) at.wasDelayed = true;
    },
    mark: ({ name, node }) => {
      if (name === 'storage missed its deadline') nodes[node]!.wasDelayed = true;
    },
    delivered: ({ message: { to, content } }) => {
      const at = content.kind === 'page' && invites(content.page) && nodes[to];
      if (at) at.invitations++;
    },
    sent: ({ message: { from, to, content }, atUs }, world) => {
      if (content.kind !== 'ask' || !isJsonObject(content.ask) || !('reverse' in content.ask))
        return;
      world.judged();
      const at = nodes[from]!;
      at.polledUs.set(world.nodes[to]!.id, atUs);
      at.due = undefined;
      if (at.invitations-- > 0) return;
      return nodeFinding(world, INVARIANT, from, `polls n${to} without an invitation`);
    },
    step: ({ node, input, atUs }, world) => {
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
      if (input.kind !== 'sync-response' || input.isReversed || !invites(input.page)) return;
      const polledUs = at.polledUs.get(input.from);
      const pollUs = (world.options.exchangeTimeoutMs + REPLY_MS) * MS;
      if (polledUs === undefined || (!at.wasDelayed && atUs > polledUs + pollUs))
        at.due = { peer: input.from, atUs };
      return undefined;
    },
  });
  return { name: 'reverse-polls', assumesHonestPeers: true, ...hooks };
}

function invites(page: unknown): boolean {
  return isJsonObject(page) && page['reverse'] === true;
}
