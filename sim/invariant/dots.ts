// Checks that each dot identifies one record version, and that each origin counts without gaps.
// Detects: a restored, emptied or cloned node that reuses sequence numbers already seen elsewhere;
// skipped or repeated numbers. Ignores dots that never became durable, which may be reused.

import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { originOf, recordFinding, recordText, seenSeq } from '../check/explanation.ts';
import { compareVersions } from '../check/versions.ts';
import type { WorldView } from '../world/world.ts';

export function dots(): Checker {
  /** By node: its origin and its last durable sequence number. */
  const counters: { origin: string | undefined; seq: number }[] = [];
  return {
    name: 'dots',
    assumesHonestPeers: true,
    watches: ['durable', 'replayed', 'start'],
    observe: (observation, world) => {
      if (observation.kind === 'start') {
        const { disk } = observation;
        const origin = originOf(disk);
        counters[observation.node] = { origin, seq: origin ? seenSeq(disk, origin) : 0 };
      }
      if (observation.kind === 'replayed') return reused(world, observation.node);
      if (observation.kind !== 'durable') return undefined;
      let finding = reused(world, observation.node);
      for (const { records, metadata } of observation.changes) {
        const counter = (counters[observation.node] ??= { origin: undefined, seq: 0 });
        for (const record of records) {
          world.judged();
          finding ??= uncounted(counter, world, observation.node, record);
        }
        const origin = metadata.get('replica/origin');
        if (origin != null) counters[observation.node] = { origin, seq: 0 };
      }
      return finding;
    },
  };
}

function reused(world: WorldView, node: number): Finding | undefined {
  const { after, clash } = world.ledger.lastCommit.find(({ clash }) => clash) ?? {};
  if (after === undefined || clash === undefined) return undefined;
  const what = `has ${recordText(after)}, but that dot already belongs to ${recordText(clash)}`;
  const finding = recordFinding(world, 'no dot is used twice', node, after, what);
  if (after.kind !== clash.kind || after.id !== clash.id) return finding;
  const versions = { 'the dot had': clash, [`n${node} has`]: after };
  return { ...finding, difference: compareVersions(world, versions) };
}

/** Reports a gap: local events must become durable in sequence. */
function uncounted(
  counter: { origin: string | undefined; seq: number },
  world: WorldView,
  node: number,
  record: StoredRecord,
): Finding | undefined {
  const own = counter.origin ?? originOf(world.nodes[node]!.disk);
  counter.origin = own;
  const { origin, seq } = record.dot;
  const last = counter.seq;
  // A local record that comes back from a peer is not a new event.
  if (origin !== own || seq <= last) return undefined;
  counter.seq = seq;
  if (seq === last + 1) return undefined;
  const what = `writes sequence number ${seq} of ${own}, but the last one was ${last}`;
  return recordFinding(world, 'sequence numbers have no gaps', node, record, what);
}
