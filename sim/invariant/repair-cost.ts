// Checks that a repair copies a peer's whole database only if sketches cannot work: the records may
// not fit the widest one, or a damaged row has an invalid ID.
// Misses: a repair that fetches too many records by key, or that has no cause (self-repair.ts).

import { id as isId } from '../../core/crdt/shape.ts';
import type { JsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { ESTABLISHED } from '../world/disk.ts';

const INVARIANT = 'a repair fetches only the records that differ';

export function repairCost(): Checker {
  const hooks = on({
    visible: ({ node, effect }, world) => {
      if (effect.kind !== 'send-sync') return;
      const request = effect.ask as JsonObject;
      if (request['repair'] !== undefined) world.judged();
      const { disk } = world.nodes[node]!;
      if (!startsFullSync(request) || !disk.metadata.has(ESTABLISHED)) return;
      const { peer } = effect;
      // A sketch decodes about twice its width, and each side contributes its own versions.
      if (world.nodes.some((each) => 2 * each.disk.size > world.options.sketchWidth)) return;
      world.judged();
      const { damagedKeys } = world.ledger;
      if (world.excused('disk-repair', [...damagedKeys].some(hasInvalidId))) return;
      const action = `requests every record of ${peer}, although a sketch would name those that differ`;
      return nodeFinding(world, INVARIANT, node, action);
    },
  });
  return { name: 'repair-cost', assumesHonestPeers: true, ...hooks };
}

/** A sketch cannot name such a row, because no request may carry its key. */
function hasInvalidId(key: string): boolean {
  return !isId(key.slice(key.indexOf('/') + 1));
}

/** A full sync is a transfer that claims an empty version vector. */
function startsFullSync({ vector, chain, cursor }: JsonObject): boolean {
  return chain !== '' && cursor === null && Array.isArray(vector) && vector.length === 0;
}
