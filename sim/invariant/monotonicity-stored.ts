// Checks that no field of a stored record ever regresses, through a local write or a merge.
// Detects: a status that goes back, a first-writer-wins register replaced by a later write, a
// dropped field, a tombstone replaced by a later one, a record stored and removed in the same commit.
// Misses: what clients are shown (monotonicity-seen.ts). Allows: replaced disks.

import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { missingField } from '../check/content.ts';
import { explainRecord, recordText } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nothing goes back';

export function monotonicityStored(): Checker {
  const rows: Map<string, Record>[] = [];
  return {
    name: 'monotonicity-stored',
    watches: ['durable', 'disk'],
    observe: (observation, world) => {
      if (observation.kind === 'disk') {
        const content = [...observation.disk.records()];
        rows[observation.node] = new Map(content.map((record) => [keyText(record), record]));
      }
      if (observation.kind !== 'durable') return undefined;
      const own = (rows[observation.node] ??= new Map());
      let finding: Finding | undefined;
      for (const { records, forget } of observation.changes) {
        for (const record of records) {
          const key = keyText(record);
          const before = own.get(key);
          own.set(key, record);
          if (before === undefined) continue;
          world.judged();
          const field = missingField(world.schema, record, before);
          if (field !== undefined) {
            finding ??= steppedBack(world, observation.node, before, record, field);
          }
        }
        for (const key of forget) {
          const stored = own.get(keyText(key));
          if (stored && records.includes(stored))
            finding ??= undone(world, observation.node, stored);
          own.delete(keyText(key));
        }
      }
      return finding;
    },
  };
}

function steppedBack(
  world: WorldView,
  node: number,
  before: Record,
  after: Record,
  field: string,
): Finding {
  const end = `n${node}: ${field} of ${recordText(before)} went back in ${recordText(after)}`;
  return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, after, end) };
}

function undone(world: WorldView, node: number, record: Record): Finding {
  const end = `n${node} stores ${recordText(record)} and forgets it in the same commit`;
  return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, record, end) };
}
