// Checks tombstone GC at each commit. A tombstone is purged only after its TTL, once the vector
// covers it and the record's creation, and the GC watermark covers it from then on.
// Detects: a purge that is early by the node's own clock; a purge that peers cannot notice; a purge
// after which the record would look new. Misses: a clock that is ahead on this node only; the
// removal of live records (deletions.ts).

import { keyText, type Record } from '../../core/crdt/record.ts';
import { dotFromText } from '../../core/crdt/version-vector.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { deletedMs } from '../check/content.ts';
import { explainRecord, recordText, seenSeq, watermarkSeq } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

export function tombstones(): Checker {
  /** By node, the tombstones on its disk. */
  const held: Map<string, Record>[] = [];
  /** By node, the latest time that its clock has shown. */
  const latestMs: number[] = [];
  return {
    name: 'tombstones',
    watches: ['step', 'disk', 'durable'],
    observe: (seen, world) => {
      const { schema } = world;
      if (seen.kind === 'step') {
        latestMs[seen.node] = Math.max(latestMs[seen.node] ?? 0, seen.now.wallMs);
      } else if (seen.kind === 'disk') {
        const rows = [...seen.disk.records()].filter((row) => schema.isTombstone(row));
        held[seen.node] = new Map(rows.map((row) => [keyText(row), row]));
      }
      if (seen.kind !== 'durable') return undefined;
      const { node, changes } = seen;
      const own = (held[node] ??= new Map());
      let finding: Finding | undefined;
      for (const { records, forget } of changes) {
        for (const record of records) {
          if (schema.isTombstone(record)) own.set(keyText(record), record);
        }
        for (const key of forget.map(keyText)) {
          const tombstone = own.get(key);
          own.delete(key);
          if (tombstone !== undefined)
            finding ??= judge(tombstone, node, latestMs[node] ?? 0, world);
        }
      }
      return finding;
    },
  };
}

function judge(
  tombstone: Record,
  node: number,
  nowMs: number,
  world: WorldView,
): Finding | undefined {
  const found = (invariant: string, why: string): Finding => {
    const end = `n${node} purges ${recordText(tombstone)} ${why}`;
    return { invariant, nodes: [node], ...explainRecord(world, tombstone, end) };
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
