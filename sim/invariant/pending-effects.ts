// Checks that the executor holds nothing back without a reason, and keeps loads in order with commits.
// Detects: a response, a call or a load that is left behind once all commits are durable, or is
// performed twice; a step while storage is stalled. Misses: effects that overtake a commit
// (durable-before-visible.ts), and those that only a feature knows.

import { keyText } from '../../core/crdt/record.ts';
import type { Load, Persist } from '../../core/runtime/contract.ts';
import { type Checker, countPersists, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { nameOf } from '../trace/line.ts';
import type { Effect } from '../world/types.ts';

const PROMPT = 'an effect is performed as soon as the disk allows';
const ORDERED = 'a load sees every earlier commit and no later one';

const FOLLOWED: ReadonlySet<string> = new Set<Effect['kind']>([
  'respond',
  'reply',
  'send-sync',
  'send-handshake',
  'call',
  'load',
  'members',
]);

interface AtNode {
  /** Each effect that has yet to be performed, with the number of persists before it. */
  readonly pending: Map<Effect, number>;
  /** By request, the answers that wait for their release. */
  readonly held: Map<number, Effect>;
  /** How many persists are durable, and the others. */
  durable: number;
  readonly unsynced: Persist[];
}

export function pendingEffects(): Checker {
  const nodes: AtNode[] = [];
  const hooks = on({
    start: ({ node }) => {
      nodes[node] = { pending: new Map(), held: new Map(), durable: 0, unsynced: [] };
    },
    step: ({ node, effects }, world) => {
      const at = nodes[node]!;
      const { isClean, isStalled } = world.nodes[node]!;
      const isOverdue = at.pending.size > 0 && isClean && at.unsynced.length === 0;
      const left = isOverdue ? at.pending.keys().next().value : undefined;
      for (const effect of effects) emit(at, effect);
      if (isStalled) return nodeFinding(world, PROMPT, node, 'steps while its storage is stalled');
      if (left === undefined) return undefined;
      at.pending.delete(left);
      const what = `has not performed "${nameOf(left.kind)}", although all its commits are durable`;
      return nodeFinding(world, PROMPT, node, what);
    },
    durable: (seen) => {
      const at = nodes[seen.node]!;
      at.durable += at.unsynced.splice(0, countPersists(seen)).length;
    },
    visible: ({ node, effect }, world) => {
      if (!FOLLOWED.has(effect.kind)) return undefined;
      world.judged();
      const at = nodes[node]!;
      const persists = at.pending.get(effect);
      at.pending.delete(effect);
      if (persists === undefined) {
        const what = `performs "${nameOf(effect.kind)}" a second time, or before its release`;
        return nodeFinding(world, PROMPT, node, what);
      }
      const wrong = effect.kind === 'load' && misorder(at, effect, persists);
      return wrong ? nodeFinding(world, ORDERED, node, wrong) : undefined;
    },
  });
  return { name: 'pending-effects', ...hooks };
}

function emit({ pending, held, durable, unsynced }: AtNode, effect: Effect): void {
  if (effect.kind === 'persist') unsynced.push(effect);
  else if (effect.kind === 'respond' && effect.isHeld) held.set(effect.request, effect);
  else if (effect.kind === 'release') {
    const answer = held.get(effect.request);
    held.delete(effect.request);
    if (answer !== undefined && effect.outcome !== 'rejected') pending.set(answer, durable);
  } else if (FOLLOWED.has(effect.kind)) pending.set(effect, durable + unsynced.length);
}

/** A load that only looks up keys may pass the commits that leave them alone. */
function misorder(at: AtNode, load: Load, persists: number): string | undefined {
  if (at.durable === persists) return undefined;
  if (at.durable > persists) return `serves load ${load.load} after a later commit`;
  const keys = new Set(load.keys.map(keyText));
  const isStale =
    load.selections.length + load.ranges.length > 0 ||
    at.unsynced.slice(0, persists - at.durable).some(({ records, forget, local = [] }) => {
      return [...records, ...forget, ...local].some((key) => keys.has(keyText(key)));
    });
  return isStale ? `serves load ${load.load} before an earlier commit` : undefined;
}
