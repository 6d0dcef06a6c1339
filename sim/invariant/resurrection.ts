// Checks that a deleted or swept record is never stored again on the same disk. A record that a fast
// clock swept early should come back. Misses: deletions that the node never saw.

import { keyText } from '../../core/crdt/record.ts';
import { type Checker, perDisk, perRow } from '../check/checker.ts';
import { trueMs } from '../check/content.ts';
import { recordFinding, recordText } from '../check/explanation.ts';

export function resurrection(): Checker {
  const removedFrom = perDisk(() => new Set<string>());
  return {
    name: 'resurrection',
    ...perRow(({ key, before, after }, { node }, world) => {
      const { schema, ledger } = world;
      // A node also deletes the key of a row that its disk has lost, before a repair restores it.
      if (before === undefined && after === undefined) return undefined;
      const removed = removedFrom(node, world);
      if (after === undefined || schema.isTombstone(after)) {
        world.judged();
        removed.add(keyText(key));
        return undefined;
      }
      if (!removed.has(keyText(key))) return undefined;
      const isExpired = ledger.sweepDueMs(after) <= trueMs(world.nowUs);
      if (!isExpired && ledger.tombstonesOf(key).length === 0) return undefined;
      const what = `stores ${recordText(after)} after having deleted that record`;
      return recordFinding(world, 'a deleted record never comes back', node, key, what);
    }),
  };
}
