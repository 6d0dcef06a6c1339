// Checks the other side of reverse-syncs.ts: a node polls a peer that has invited it, and sends no
// more polls than it has got invitations. The response to a poll may be one too.
// A poll's time stands still while its process is paused or stalled. A pause delays the end of the
// poll, and a stall delays the step that shows an invitation.
// Misses: an invitation that is ignored while an earlier poll may still be in flight.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { MS } from '../lib/clock.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a node polls a peer if it is invited, and only then';
/** The sync that a poll returns is served within this time. */
const REPLY_MS = 10_000;
const STALLED = 'storage missed its deadline';
const RECOVERED = 'stalled storage recovered';

interface AtNode {
  /** The invitations that no poll has used. */
  invitations: number;
  /** For how long the process had been neither paused nor stalled at the time `readUs`. */
  stopwatchUs: number;
  readUs: number;
  isStalled: boolean;
  /** By peer, the stopwatch at the latest poll. */
  readonly polledUs: Map<string, number>;
  /** An invitation that must lead to a poll at once. */
  due?: { readonly peer: string; readonly atUs: number } | undefined;
}

export function reversePolls(): Checker {
  const nodes: (AtNode | undefined)[] = [];
  /** Must be called just before a pause or a stall begins or ends. */
  const readStopwatch = (node: number, world: WorldView): number => {
    const at = nodes[node];
    if (at === undefined) return 0;
    if (!at.isStalled && !world.nodes[node]!.isPaused) at.stopwatchUs += world.nowUs - at.readUs;
    at.readUs = world.nowUs;
    return at.stopwatchUs;
  };
  const hooks = on({
    start: ({ node, atUs }) => {
      const stopwatch = { stopwatchUs: 0, readUs: atUs, isStalled: false };
      nodes[node] = { invitations: 0, polledUs: new Map(), ...stopwatch };
    },
    fault: ({ decision }, world) => {
      if (decision.kind === 'pause') readStopwatch(decision.node, world);
    },
    // The end of the faults also ends every pause.
    phase: (_, world) => {
      for (const { index } of world.nodes) readStopwatch(index, world);
    },
    mark: ({ name, node }, world) => {
      if (name !== STALLED && name !== RECOVERED) return;
      readStopwatch(node, world);
      nodes[node]!.isStalled = name === STALLED;
    },
    delivered: ({ message: { to, content } }) => {
      const at = content.kind === 'page' && invites(content.page) && nodes[to];
      if (at) at.invitations++;
    },
    sent: ({ message }, world) => {
      const { from, to } = message;
      const content = message.original ?? message.content;
      if (content.kind !== 'ask' || !isJsonObject(content.ask) || !('reverse' in content.ask))
        return;
      world.judged();
      const at = nodes[from]!;
      at.polledUs.set(world.nodes[to]!.id, readStopwatch(from, world));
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
      if (polledUs === undefined || readStopwatch(node, world) > polledUs + pollUs)
        at.due = { peer: input.from, atUs };
      return undefined;
    },
  });
  return { name: 'reverse-polls', ...hooks };
}

function invites(page: unknown): boolean {
  return isJsonObject(page) && page['reverse'] === true;
}
