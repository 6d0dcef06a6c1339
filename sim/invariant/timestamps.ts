// Checks the hybrid logical clock: each new timestamp that a process writes is later than all that
// it has written or merged before.
// Detects: a clock that follows the wall clock back, or ignores peers. Misses: a timestamp that is
// issued twice, which looks like a copy; restarts; merged timestamps beyond the tolerance.

import { timestampMs, timestampNode } from '../../core/crdt/hlc.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { recordFinding, recordText } from '../check/explanation.ts';
import { perWrite } from '../check/writes.ts';

const INVARIANT = 'the hybrid logical clock never goes back';

export function timestamps(): Checker {
  /** Every timestamp that was written. Later writes may copy one. */
  const issued = new Set<string>();
  const hooks = perWrite((node, world) => {
    const { id } = world.nodes[node]!;
    const toleranceMs = world.options.clockToleranceSecs * 1000;
    let latest = '';
    return {
      write: ({ records, isMerge }, _, { now }) => {
        const before = latest;
        let finding: Finding | undefined;
        for (const record of records) {
          for (const field in record.fields) {
            const stamp = stampIn(record.fields[field]!);
            if (stamp === undefined) continue;
            if (isMerge) {
              if (stamp > latest && timestampMs(stamp) <= now.wallMs + toleranceMs) latest = stamp;
              continue;
            }
            if (issued.has(stamp) || timestampNode(stamp) !== id) continue;
            issued.add(stamp);
            world.judged();
            if (stamp > latest) latest = stamp;
            if (timeOf(stamp) > timeOf(before)) continue;
            const what = `stamps ${field} of ${recordText(record)} with ${stamp}, after it has seen ${before}`;
            finding ??= recordFinding(world, INVARIANT, node, record, what);
          }
        }
        return finding;
      },
    };
  });
  return { name: 'timestamps', assumesHonestPeers: true, ...hooks };
}

function stampIn(value: Json): string | undefined {
  const stamp = isJsonObject(value) ? (value['at'] ?? value['claimedAt']) : undefined;
  return typeof stamp === 'string' ? stamp : undefined;
}

/** The milliseconds and the counter, without the node. */
function timeOf(stamp: string): string {
  return stamp.slice(0, 'mmmmmmmmmmmm-cccc'.length);
}
