// Checks that each dot identifies one record version, and that each origin counts without gaps.
// Detects: a restored, emptied or cloned node that reuses sequence numbers already seen elsewhere;
// skipped or repeated numbers. Ignores dots that never became durable, which may be reused.
// Allows: after a disk is replaced, reuse of dots beyond the last one that any disk knows.

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { explainRecord, highestSeq, originOf, recordText, seenSeq } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

export function dots(): Checker {
  /** By origin, then by sequence number. */
  const events = new Map<string, Map<number, Record>>();
  /** By node: its origin and its last durable sequence number. */
  const counters: { origin: string | undefined; seq: number }[] = [];
  return {
    name: 'dots',
    assumesHonestPeers: true,
    watches: ['durable', 'disk', 'start'],
    observe: (observation, world) => {
      if (observation.kind === 'disk') forgetUnseen(events, world);
      if (observation.kind === 'disk' || observation.kind === 'start') {
        const { disk } = observation;
        const origin = originOf(disk);
        counters[observation.node] = { origin, seq: origin ? seenSeq(disk, origin) : 0 };
      }
      if (observation.kind !== 'durable') return undefined;
      let finding: Finding | undefined;
      for (const { records, metadata } of observation.changes) {
        const counter = (counters[observation.node] ??= { origin: undefined, seq: 0 });
        for (const record of records) {
          world.judged();
          finding ??= reused(events, world, observation.node, record);
          finding ??= uncounted(counter, world, observation.node, record);
        }
        const origin = metadata.get('replica/origin');
        if (origin != null) counters[observation.node] = { origin, seq: 0 };
      }
      return finding;
    },
  };
}

function reused(
  events: Map<string, Map<number, Record>>,
  world: WorldView,
  node: number,
  record: Record,
): Finding | undefined {
  const { origin, seq } = record.dot;
  let own = events.get(origin);
  if (own === undefined) events.set(origin, (own = new Map()));
  const before = own.get(seq);
  if (before === undefined) own.set(seq, record);
  if (before === undefined || before === record) return undefined;
  if (keyText(before) === keyText(record) && sameContent(before, record)) return undefined;
  const end = `n${node} has ${recordText(record)}, but that event was ${recordText(before)}`;
  return {
    invariant: 'no dot is used twice',
    nodes: [node],
    ...explainRecord(world, record, end),
  };
}

function sameContent(a: Record, b: Record): boolean {
  return a.fields === b.fields || sameJson(a.fields, b.fields);
}

/** Reports a gap: local events must become durable in sequence. */
function uncounted(
  counter: { origin: string | undefined; seq: number },
  world: WorldView,
  node: number,
  record: Record,
): Finding | undefined {
  const own = counter.origin ?? originOf(world.nodes[node]!.disk);
  counter.origin = own;
  if (record.dot.origin !== own || record.dot.seq === counter.seq + 1) {
    if (record.dot.origin === own) counter.seq++;
    return undefined;
  }
  const { seq } = record.dot;
  // A local record that comes back from a peer is not a new event.
  if (seq <= counter.seq) return undefined;
  const end = `n${node} writes event ${seq} of ${own}, but the last one was ${counter.seq}`;
  counter.seq = seq;
  return {
    invariant: 'events have no gaps',
    nodes: [node],
    ...explainRecord(world, record, end),
  };
}

/** Drops events that were lost with a disk before any other node saw them. */
function forgetUnseen(events: Map<string, Map<number, Record>>, world: WorldView): void {
  for (const [origin, own] of events) {
    const reach = Math.max(...world.nodes.map(({ disk }) => highestSeq(disk, origin)));
    for (const seq of own.keys()) if (seq > reach) own.delete(seq);
  }
}
