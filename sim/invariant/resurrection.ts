// Checks that a deleted or swept record is never stored again on the same node.
// Misses: deletions that the node never saw. Allows: replaced disks; a record swept early by a fast
// clock, which should come back.

import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { sweepDueMs, trueMs } from '../check/content.ts';
import { explainRecord, recordText } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

export function resurrection(): Checker {
  /** By node, the keys it deleted or removed. */
  const gone: Set<string>[] = [];
  /** Keys that were deleted somewhere. */
  const deleted = new Set<string>();
  return {
    name: 'resurrection',
    watches: ['durable', 'disk'],
    observe: (observation, world) => {
      if (observation.kind === 'disk') gone[observation.node] = new Set();
      if (observation.kind !== 'durable') return undefined;
      const { node, changes } = observation;
      const own = (gone[node] ??= new Set());
      let finding: Finding | undefined;
      for (const { records, forget } of changes) {
        if (own.size > 0 || deleted.size > 0) {
          if (own.size > 0) world.judged();
          const back = records.find((record) => isBack(record, own, deleted, world));
          if (back !== undefined) finding ??= cameBack(world, node, back);
        }
        for (const record of records) {
          if (!world.schema.isTombstone(record)) continue;
          deleted.add(keyText(record));
          own.add(keyText(record));
        }
        for (const key of forget) own.add(keyText(key));
      }
      return finding;
    },
  };
}

function isBack(
  record: Record,
  gone: ReadonlySet<string>,
  deleted: ReadonlySet<string>,
  world: WorldView,
): boolean {
  const key = keyText(record);
  if (!gone.has(key) || world.schema.isTombstone(record)) return false;
  if (world.schema.isDeletable(record.kind)) return deleted.has(key);
  return sweepDueMs(record, world) <= trueMs(world.nowUs);
}

function cameBack(world: WorldView, node: number, record: Record): Finding {
  const end = `n${node} had removed it and stores ${recordText(record)}`;
  return {
    invariant: 'what is removed never comes back',
    nodes: [node],
    ...explainRecord(world, record, end),
  };
}
