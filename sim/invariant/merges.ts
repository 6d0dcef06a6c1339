// Checks that a merge stores the least upper bound of the node's version and those that it was sent,
// by the order of check/lattice-model.ts.
// Detects: a join that drops part of the peer's version, picks the wrong winner or invents a value.
// Misses: a version that is ignored altogether (vector.ts); a join that drops part of the node's own
// version (monotonicity-stored.ts); new records (dots.ts).

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { missingField } from '../check/content.ts';
import { recordsIn } from '../check/deltas.ts';
import { explainVersions } from '../check/versions.ts';
import { perWrite, type WriteJudge } from '../check/writes.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a merge stores the join of both versions';

export function merges(): Checker {
  return { name: 'merges', assumesHonestPeers: true, ...perWrite(judgeOf), skipsIdleSteps: false };
}

function judgeOf(node: number, world: WorldView): WriteJudge {
  const { schema } = world;
  /** By key: versions that have arrived and that the node does not include yet. */
  const offered = new Map<string, readonly StoredRecord[]>();
  return {
    step: ({ input }, held) => {
      for (const theirs of recordsIn(input)) {
        const ours = held(theirs);
        if (ours !== undefined && (isSameWrite(ours, theirs) || includes(schema, ours, theirs))) {
          continue;
        }
        const others = offered.get(keyText(theirs)) ?? [];
        if (others.some((other) => isSameWrite(other, theirs))) continue;
        offered.set(keyText(theirs), [...others, theirs]);
      }
    },
    write: ({ records, isMerge }, held) => {
      if (!isMerge) return undefined;
      let finding: Finding | undefined;
      for (const stored of records) {
        const key = keyText(stored);
        const versions = offered.get(key) ?? [];
        const left = versions.filter((theirs) => !includes(schema, stored, theirs));
        if (left.length === 0) offered.delete(key);
        else offered.set(key, left);
        const ours = held(stored);
        if (ours === undefined || versions.length === 0) continue;
        world.judged();
        const wrong = errorIn(schema, stored, ours, versions, left);
        if (!wrong) continue;
        const sides = {
          'the result has': stored,
          [`n${node} had`]: ours,
          'the peer sent': versions.at(-1),
        };
        const end = `n${node} merges two versions of ${key} into one ${wrong.error}`;
        finding ??= {
          invariant: INVARIANT,
          nodes: [node],
          ...explainVersions(world, sides, end, wrong.field),
        };
      }
      return finding;
    },
  };
}

/** `left` are those of the offered `versions` that `stored` does not include. */
function errorIn(
  schema: Schema,
  stored: StoredRecord,
  ours: StoredRecord,
  versions: readonly StoredRecord[],
  left: readonly StoredRecord[],
): { readonly field: string; readonly error: string } | undefined {
  if (left.length === versions.length) {
    const field = missingField(schema, stored, left.at(-1)!)!;
    return { field, error: `that loses the peer's ${field}` };
  }
  const inputs = [ours, ...versions];
  for (const [field, value] of Object.entries(stored.fields)) {
    if (schema.isTombstone(stored) && field !== 'deleted' && field !== 'born') {
      return { field, error: `that is deleted, but keeps its ${field}` };
    }
    const sources = inputs.map(({ fields }) => fields[field]);
    if (!isDerivedFrom(value, sources))
      return { field, error: `whose ${field} comes from neither` };
  }
  return undefined;
}

/** A set consists of members of its sources. Any other value is one of them. */
function isDerivedFrom(value: Json, sources: readonly (Json | undefined)[]): boolean {
  if (sources.some((source) => source !== undefined && sameJson(source, value))) return true;
  const members = sources.flatMap((source) => (Array.isArray(source) ? source : []));
  return Array.isArray(value) && value.every((member) => members.includes(member));
}

function includes(schema: Schema, upper: StoredRecord, lower: StoredRecord): boolean {
  return upper.fields === lower.fields || missingField(schema, upper, lower) === undefined;
}

function isSameWrite({ dot: a }: StoredRecord, { dot: b }: StoredRecord): boolean {
  return a.seq === b.seq && a.origin === b.origin;
}
