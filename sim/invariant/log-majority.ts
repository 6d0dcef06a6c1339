// Was everything that the log's key signs on the disks of a majority of its voters before?
// Sees: a holder that counts votes nobody has given, or that were not durable. Cannot see: what disks
// lose later. Excuses: of two voters one that was removed.

import type { Checker, Finding } from '../check/checker.ts';
import { nodeStory } from '../check/explanation.ts';
import { acceptedIn, batchesIn, batchText, type Placed } from '../check/log-state.ts';
import { policyOf } from '../world/build.ts';
import type { Observation } from '../world/observation.ts';
import type { NodeView, WorldView } from '../world/world.ts';

export function logMajority(): Checker {
  /** By place and content: ids of nodes that had it on disk. */
  const had = new Map<string, Set<string>>();
  const batches = new Map<number, Placed>();
  let checked = 0;
  let voters: readonly string[] | undefined;
  const note = (placed: Placed, id: string): void => {
    const key = `${placed.place} ${batchText(placed.batch)}`;
    had.set(key, (had.get(key) ?? new Set<string>()).add(id));
  };
  const sign = (size: number, node: number, world: WorldView): Finding | undefined => {
    for (let next = batches.get(checked); checked < size && next; next = batches.get(checked)) {
      // The node can have been told meanwhile to keep no log any more.
      const all = voters ?? [policyOf(node, world.options).log!.founder];
      const by = had.get(`${next.place} ${batchText(next.batch)}`) ?? new Set<string>();
      const own = all.filter((voter) => by.has(voter));
      checked += next.batch.entries.length;
      voters = next.batch.voters;
      if (own.length * 2 > all.length || isLeftAlone(world.nodes[node]!, all, own)) continue;
      const end = `n${node} has size ${size} signed; of ${all.join()} only ${own.join()} had the batch at ${next.place}`;
      const promise = 'what the log signs is on the disks of a majority';
      return { promise, nodes: [node], story: nodeStory(world, node, end) };
    }
    return undefined;
  };
  return {
    name: 'log-majority',
    believesPeers: true,
    watches: ['durable', 'visible'],
    observe: (observation: Observation, world) => {
      if (observation.kind === 'visible') {
        const { effect, node } = observation;
        return effect.kind === 'sign-log' ? sign(effect.order.size, node, world) : undefined;
      }
      if (observation.kind !== 'durable') return undefined;
      const { changes, node } = observation;
      const { id } = world.nodes[node]!;
      for (const placed of acceptedIn(changes)) note(placed, id);
      for (const placed of batchesIn(changes)) {
        note(placed, id);
        batches.set(placed.place, placed);
      }
      return undefined;
    },
  };
}

/** Of two voters it is the one that is left: it knows that the other was removed. */
function isLeftAlone(
  { disk }: NodeView,
  voters: readonly string[],
  own: readonly string[],
): boolean {
  const other = voters.find((voter) => !own.includes(voter));
  if (voters.length !== 2 || own.length !== 1 || other === undefined) return false;
  return disk.get('node', other)?.fields['status'] === 'removed';
}
