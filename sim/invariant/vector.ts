// Checks that a node holds the content of every event that its version vector covers. Each event is
// checked once per node, when the vector passes it.
// Detects: a vector that advances too far (after the wrong delta, after a lost delta, past a
// superseded event). Misses: content lost later (durability.ts, monotonicity-stored.ts).
// Allows: expired records; deleted records whose tombstone the GC watermark covers, so that peers
// notice the deletion; records lost to disk damage.

import { type Dot, keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { mayBeSwept, regressedField } from '../check/content.ts';
import {
  explainRecord,
  lostTombstone,
  recordText,
  timeText,
  vectorOfDisk,
  watermarkSeq,
} from '../check/explanation.ts';
import type { DiskView } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

const SEEN = 'replica/seen/';

export function vector(): Checker {
  /** By origin, then by sequence number. */
  const events = new Map<string, Map<number, Record>>();
  /** Records that a damaged disk lost while its vector covers them; peers may adopt that vector. */
  const damaged = new Set<string>();
  /** By key: the dots of its tombstones. */
  const deletions = new Map<string, Dot[]>();
  /** By node: how far its vector has been checked. */
  const checked: Map<string, number>[] = [];
  return {
    name: 'vector',
    assumesHonestPeers: true,
    watches: ['durable', 'disk'],
    observe: (observation, world) => {
      if (observation.kind === 'disk') {
        if (observation.how === 'damaged') noteDamage(damaged, events, observation.disk, world);
        forgetLost(events, world);
        checked[observation.node] = new Map(vectorOfDisk(observation.disk));
      }
      if (observation.kind !== 'durable') return undefined;
      const { node, changes } = observation;
      const own = (checked[node] ??= new Map());
      const moved = new Map<string, number>();
      for (const { records, metadata } of changes) {
        for (const record of records) {
          if (damaged.size > 0 && damaged.has(keyText(record))) continue;
          if (!note(events, record) || !world.schema.isTombstone(record)) continue;
          deletions.set(keyText(record), [...(deletions.get(keyText(record)) ?? []), record.dot]);
        }
        for (const [name, value] of metadata) {
          if (value !== null && name.startsWith(SEEN)) moved.set(name.slice(13), Number(value));
        }
      }
      let finding: Finding | undefined;
      for (const [origin, seq] of moved) {
        const after = own.get(origin) ?? 0;
        finding ??= uncovered(world, node, events.get(origin), deletions, after, origin, seq);
        own.set(origin, seq);
      }
      return finding;
    },
  };
}

/** Returns whether the event is new. */
function note(events: Map<string, Map<number, Record>>, record: Record): boolean {
  const { origin, seq } = record.dot;
  let own = events.get(origin);
  if (own === undefined) events.set(origin, (own = new Map()));
  if (own.has(seq)) return false;
  own.set(seq, record);
  return true;
}

function uncovered(
  world: WorldView,
  node: number,
  events: ReadonlyMap<number, Record> | undefined,
  deletions: ReadonlyMap<string, readonly Dot[]>,
  after: number,
  origin: string,
  through: number,
): Finding | undefined {
  const { disk } = world.nodes[node]!;
  const isPurged = (record: Record): boolean => {
    const dots = deletions.get(keyText(record)) ?? [];
    return dots.some((dot) => watermarkSeq(disk, dot.origin) >= dot.seq);
  };
  for (let seq = after + 1; seq <= through; seq++) {
    const event = events?.get(seq);
    if (event === undefined) continue;
    world.judged();
    const held = disk.get(event.kind, event.id);
    if (held === event) continue;
    // A peer that has swept a record cannot send its last version, so an older one may remain here.
    if (mayBeSwept(event, world) || (held === undefined && isPurged(event))) continue;
    if (
      held !== undefined &&
      regressedField(world.schema, event.kind, event.fields, held.fields) === undefined
    )
      continue;
    const has = held === undefined ? 'it has no such record' : `it has ${recordText(held)}`;
    const when = timeText(world.nowUs);
    const covers = `${when} the vector of n${node} covers ${origin} up to ${through}`;
    const end = `${covers}, including ${recordText(event)}, but ${has}`;
    return {
      invariant: 'what a vector covers is held',
      nodes: [node],
      ...explainRecord(world, event, end),
    };
  }
  return undefined;
}

/** Drops the events of records that are missing from a disk whose vector or manifest has them. */
function noteDamage(
  damaged: Set<string>,
  events: Map<string, Map<number, Record>>,
  disk: DiskView,
  { schema }: WorldView,
): void {
  const vector = vectorOfDisk(disk);
  for (const [origin, own] of events) {
    for (const [seq, event] of own) {
      if (disk.get(event.kind, event.id) !== undefined) continue;
      const key = keyText(event);
      if (seq <= (vector.get(origin) ?? 0) || lostTombstone(disk, schema, key)) damaged.add(key);
    }
  }
  for (const own of events.values()) {
    for (const [seq, event] of own) if (damaged.has(keyText(event))) own.delete(seq);
  }
}

/** Drops events that were lost with a disk, so that no node has their content. */
function forgetLost(events: Map<string, Map<number, Record>>, world: WorldView): void {
  const exists = ({ kind, id, fields }: Record): boolean => {
    return world.nodes.some(({ disk }) => {
      const held = disk.get(kind, id);
      return (
        held !== undefined && regressedField(world.schema, kind, fields, held.fields) === undefined
      );
    });
  };
  for (const own of events.values()) {
    for (const [seq, event] of own) if (!exists(event)) own.delete(seq);
  }
}
