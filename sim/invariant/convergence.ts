// Checks that all nodes converge: version vectors become equal in the liveness phase, and at the
// end all nodes hold the same records, including tombstones and records repaired after damage.
// Detects: a lagging node, different records under equal vectors. Misses: the order of events; the
// times in tombstones after a forged message, since digests exclude them.

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { sameVector } from '../../core/crdt/version-vector.ts';
import { type Checker, type Finding, on } from '../check/checker.ts';
import { deletedMs, trueMs } from '../check/content.ts';
import { seenSeq, vectorOfDisk } from '../check/explanation.ts';
import { compareVersions, explainVersions, versionsOn } from '../check/versions.ts';
import type { Unsettled } from '../world/wait.ts';
import type { NodeView, WorldView } from '../world/world.ts';

const INVARIANT = 'all nodes converge on the same records';

export function convergence(): Checker {
  return {
    name: 'convergence',
    ...on({}),
    unsettled: waitsFor,
    atEnd: (world) => {
      if (world.cluster.length < 2 || waitsFor(world) !== undefined) return [];
      world.judged();
      return world.cluster.slice(1).flatMap((node) => different(world, node) ?? []);
    },
  };
}

function waitsFor(world: WorldView): Unsettled {
  const nodes = world.cluster;
  const [first, ...others] = nodes;
  if (others.length === 0) return undefined;
  const down = nodes.find(({ isUp }) => !isUp);
  if (down !== undefined) return `n${down.index} is down`;
  const vector = vectorOfDisk(first!.disk);
  const odd = others.find(({ disk }) => !sameVector(vector, vectorOfDisk(disk)));
  if (odd !== undefined) {
    const reason = `the vectors of n${first!.index} and n${odd.index} differ: ${difference(first!, odd)}`;
    const record = firstMissing(first!, odd);
    if (record === undefined) return reason;
    const compare = () => compareVersions(world, versionsOn([first!, odd], record));
    return { reason, records: [keyText(record)], difference: compare };
  }
  // Damage and Byzantine nodes cause a divergence that is repaired only once the vectors are equal.
  const mayBeApart = world.ledger.replacements.has('damaged') || world.ledger.hasForgery;
  for (const node of mayBeApart ? others : []) {
    const found = different(world, node, true);
    const reason = `n${first!.index} and n${node.index} have not noticed that they differ`;
    if (found?.record)
      return { reason, records: [found.record], difference: () => found.difference };
  }
  return undefined;
}

/** The record of the first write that only one of two vectors covers, if a disk holds it. */
function firstMissing(a: NodeView, b: NodeView): StoredRecord | undefined {
  const beyond = ({ disk }: NodeView, behind: NodeView): readonly StoredRecord[] =>
    [...vectorOfDisk(disk).keys()].flatMap((origin) => {
      return disk.range({ origin, afterSeq: seenSeq(behind.disk, origin), limit: 1 });
    });
  return [...beyond(a, b), ...beyond(b, a)][0];
}

function difference(a: NodeView, b: NodeView): string {
  const left = vectorOfDisk(a.disk);
  const right = vectorOfDisk(b.disk);
  const origins = [...new Set([...left.keys(), ...right.keys()])].sort();
  const parts = origins.flatMap((origin) => {
    const [x = 0, y = 0] = [left.get(origin), right.get(origin)];
    return x === y ? [] : [`${origin} ${x} and ${y}`];
  });
  return parts.join(', ');
}

/** Reports the first record that differs between this node and the first one. */
function different(world: WorldView, node: NodeView, isLiveOnly = false): Finding | undefined {
  const pair = [world.cluster[0]!, node];
  for (const [side, from] of pair.entries()) {
    const to = pair[1 - side]!;
    for (const record of from.disk.records()) {
      const other = to.disk.get(record.kind, record.id);
      if ((isLiveOnly || !other) && world.schema.isTombstone(record)) continue;
      if (other && (sameJson(record.fields, other.fields) || mayDiffer(world, record, other)))
        continue;
      if (world.ledger.mayLack(to.index, record, { isOnDisk: true })) continue;
      const end = `the vectors are equal, but n${from.index} and n${to.index} differ in ${keyText(record)}`;
      const nodes = pair.map(({ index }) => index);
      return {
        invariant: INVARIANT,
        nodes,
        ...explainVersions(world, versionsOn([from, to], record), end),
      };
    }
  }
  return undefined;
}

/** Of two concurrent tombstones, a node may purge the earlier one and then store the later one. */
function mayDiffer(world: WorldView, a: StoredRecord, b: StoredRecord): boolean {
  const { schema, options, nowUs, ledger } = world;
  if (!schema.isTombstone(a) || !schema.isTombstone(b)) return false;
  const ageMs = trueMs(nowUs) - Math.min(deletedMs(a), deletedMs(b));
  if (world.excused('purged', ageMs >= options.tombstoneTtlSecs * 1000)) return true;
  return world.excused('forged-data', ledger.hasForgery);
}
