// Checks tombstone GC at each commit. A tombstone is purged only after its TTL, once the vector
// covers it and the record's creation, and the GC watermark covers it from then on.
// Detects: a purge that is early by the node's own clock; a purge that peers cannot notice; a purge
// after which the record would look new. Misses: a clock that is ahead on this node only; the
// removal of live records (deletions.ts).

import type { StoredRecord } from '../../core/crdt/record.ts';
import { dotFromText } from '../../core/crdt/version-vector.ts';
import { type Checker, type Finding, perRow } from '../check/checker.ts';
import { deletedMs } from '../check/content.ts';
import { recordFinding, recordText, seenSeq, watermarkSeq } from '../check/explanation.ts';
import type { Invariant } from '../check/invariants.ts';
import type { WorldView } from '../world/world.ts';

export function tombstones(): Checker {
  /** By node, the latest time that its clock has shown. */
  const latestMs: number[] = [];
  const purges = perRow(({ before, after }, { node }, world) => {
    if (!before || after || !world.schema.isTombstone(before)) return undefined;
    return judge(before, node, latestMs[node] ?? 0, world);
  });
  return {
    name: 'tombstones',
    watches: ['step', 'durable'],
    observe: (seen, world) => {
      if (seen.kind === 'step')
        latestMs[seen.node] = Math.max(latestMs[seen.node] ?? 0, seen.now.wallMs);
      return purges.observe(seen, world);
    },
  };
}

function judge(
  tombstone: StoredRecord,
  node: number,
  nowMs: number,
  world: WorldView,
): Finding | undefined {
  const found = (invariant: Invariant, why: string): Finding => {
    const what = `purges ${recordText(tombstone)} ${why}`;
    return recordFinding(world, invariant, node, tombstone, what);
  };
  world.judged();
  const { disk } = world.nodes[node]!;
  const { dot, fields } = tombstone;
  const ageMs = nowMs - deletedMs(tombstone);
  const ttlMs = world.options.tombstoneTtlSecs * 1000;
  if (ageMs < ttlMs) {
    return found('a tombstone is kept for its TTL', `after ${ageMs} ms of a TTL of ${ttlMs} ms`);
  }
  const invariant = 'the vector and the GC watermark cover every purged tombstone';
  const born = dotFromText(fields['born']) ?? dot;
  const unseen = [dot, born].find(({ origin, seq }) => seenSeq(disk, origin) < seq);
  if (unseen) return found(invariant, `before its vector covers ${unseen.origin}:${unseen.seq}`);
  const floor = watermarkSeq(disk, dot.origin);
  return floor < dot.seq ? found(invariant, `but leaves its GC watermark at ${floor}`) : undefined;
}
