// Checks that no node removes a live record that was never deleted, as it might after a peer's disk
// lost it. Detects: the removal of an operator or policy for which no node ever stored a tombstone.
// Misses: the early removal of other kinds (durability.ts).

import { type Checker, perRow } from '../check/checker.ts';
import { recordFinding, recordText } from '../check/explanation.ts';

export function deletions(): Checker {
  return {
    name: 'deletions',
    assumesHonestPeers: true,
    ...perRow(({ key, before, after }, { node }, world) => {
      if (!before || after || !world.schema.isDeletable(key.kind)) return undefined;
      world.judged();
      if (world.ledger.tombstonesOf(key).length > 0) return undefined;
      const what = `removes ${recordText(before)}, which was never deleted`;
      return recordFinding(world, 'only deleted records are removed', node, key, what);
    }),
  };
}
