// Checks that no field of a record on a disk ever regresses, through a local write or a merge.
// Detects: a status that goes back, a first-writer-wins register replaced by a later write, a
// dropped field, a tombstone replaced by a later one, a record stored and removed in the same commit.
// Misses: what clients are shown (history.ts).

import { type Checker, perRow } from '../check/checker.ts';
import { missingField } from '../check/content.ts';
import { recordFinding, recordText } from '../check/explanation.ts';
import { staleFinding } from '../check/versions.ts';

const INVARIANT = 'a stored record never regresses';

export function monotonicityStored(): Checker {
  return {
    name: 'monotonicity-stored',
    ...perRow(({ key, before, after }, { node, changes }, world) => {
      if (before === undefined) return undefined;
      world.judged();
      const field = after && missingField(world.schema, after, before);
      if (field) {
        const what = `stores ${recordText(after)}, which undoes the field "${field}"`;
        return {
          ...staleFinding(world, INVARIANT, node, { expected: before, held: after }, what),
          write: after.dot,
        };
      }
      const commit = after ? undefined : changes.find(({ forget }) => forget.includes(key));
      if (!commit?.records.includes(before)) return undefined;
      const what = `stores ${recordText(before)} and deletes it in the same commit`;
      return recordFinding(world, INVARIANT, node, key, what);
    }),
  };
}
