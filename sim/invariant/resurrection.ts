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
    ...perRow(({ key, after }, { node }, world) => {
      const { schema, ledger } = world;
      const removed = removedFrom(node, world);
      if (after === undefined || schema.isTombstone(after)) {
        world.judged();
        removed.add(keyText(key));
        return undefined;
      }
      if (!removed.has(keyText(key))) return undefined;
      const isExpired = ledger.sweepDueMs(after) <= trueMs(world.nowUs);
      if (!isExpired && ledger.tombstonesOf(key).length === 0) return undefined;
      const what = `had removed it and stores ${recordText(after)}`;
      return recordFinding(world, 'what is removed never comes back', node, key, what);
    }),
  };
}
