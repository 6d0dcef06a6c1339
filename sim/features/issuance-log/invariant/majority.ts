// Checks that everything the log key signs was first durable on a majority of voters.
// Detects: a writer that counts votes that were never cast or not yet durable.
// Misses: later disk loss.

import { keyText } from '../../../../core/crdt/record.ts';
import { batchKey } from '../../../../core/features/issuance-log/rows.ts';
import { NODE } from '../../../../core/gossip/members/descriptor.ts';
import { type Checker, type Finding, on } from '../../../check/checker.ts';
import { nodeHistory } from '../../../check/explanation.ts';
import { readField } from '../../../check/read-field.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { logPolicy } from '../policy.ts';
import { acceptedIn, batchesIn, batchText, type IndexedBatch, LOG } from '../state.ts';

export function logMajority(): Checker {
  /** By log index and content: ids of the nodes that had the batch on disk. */
  const had = new Map<string, Set<string>>();
  const batches = new Map<number, IndexedBatch>();
  let checked = 0;
  let voters: readonly string[] | undefined;
  const note = (placed: IndexedBatch, id: string): void => {
    const key = `${placed.place} ${batchText(placed.batch)}`;
    had.getOrInsert(key, new Set()).add(id);
  };
  const sign = (size: number, node: number, world: WorldView): Finding | undefined => {
    for (let next = batches.get(checked); checked < size && next; next = batches.get(checked)) {
      // The node's current policy may no longer have a log, so use its initial one.
      const all = voters ?? [logPolicy(node, world.options)!.founder];
      const by = had.get(`${next.place} ${batchText(next.batch)}`) ?? new Set<string>();
      const own = all.filter((voter) => by.has(voter));
      checked += next.batch.entries.length;
      voters = next.batch.voters;
      world.judged();
      if (own.length * 2 > all.length) continue;
      if (world.excused('last-of-two-voters', isLeftAlone(world.nodes[node]!, all, own))) continue;
      const end = `n${node} signs a log of size ${size}, but of the voters ${all.join()} only ${own.join()} had the batch at ${next.place}`;
      const invariant = 'a signed log entry is on a majority of disks';
      const record = keyText(batchKey(LOG, next.place));
      return { invariant, nodes: [node], record, explanation: nodeHistory(world, node, end) };
    }
    return undefined;
  };
  const hooks = on({
    visible: ({ effect, node }, world) =>
      effect.kind === 'sign-log' ? sign(effect.order.size, node, world) : undefined,
    durable: ({ changes, node }, { nodes }) => {
      const appended = batchesIn(changes);
      for (const placed of [...acceptedIn(changes), ...appended]) note(placed, nodes[node]!.id);
      for (const placed of appended) batches.set(placed.place, placed);
    },
  });
  return { name: 'log-majority', assumesHonestPeers: true, ...hooks };
}

/** Whether the node is the survivor of two voters and knows that the other was removed. */
function isLeftAlone(
  { disk }: NodeView,
  voters: readonly string[],
  own: readonly string[],
): boolean {
  const other = voters.find((voter) => !own.includes(voter));
  if (voters.length !== 2 || own.length !== 1 || other === undefined) return false;
  return readField(NODE, disk.get('node', other), 'status') === 'removed';
}
