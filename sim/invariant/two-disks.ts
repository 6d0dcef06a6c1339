// Checks that acknowledged means on two disks. When a response acknowledges a record, another machine
// has stored that version. So the answering machine could be destroyed at any later point. At the
// end, every node has the version, unless each disk that had it then was lost.
// Allows: an answer that the node reported as unreplicated, after a failed sync or a full timeout,
// unless the durability is strict; `local` durability; earlier releases; a node that knows no peer.

import { keyText, type Record, type RecordKey } from '../../core/crdt/record.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { regressedField } from '../check/content.ts';
import { nodeHistory, recordText, relatedEvents, seenSeq } from '../check/explanation.ts';
import { durabilityOf } from '../world/build.ts';
import type { DiskView } from '../world/observation.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'what is acknowledged is on two disks';
const SURVIVES = 'what is acknowledged survives the loss of a machine';

/** The records that a response acknowledges. `written` is the last commit before it. */
export type Acknowledges = (
  input: Input,
  response: WebResponse,
  written: readonly Record[],
  world: WorldView,
) => readonly RecordKey[];

/** An answer that the core has emitted, and that has not left the node yet. */
interface Pending {
  readonly records: readonly Record[];
  readonly monoMs: number;
}

/** One process. */
interface AtNode {
  readonly inputs: Map<number, Input>;
  readonly pending: Map<number, Pending>;
  /** The latest emitted versions, which may not be durable yet. */
  readonly emitted: Map<string, Record>;
  hasPeers: boolean;
  /** A peer may count as unreachable. */
  hadFailure: boolean;
}

interface Acknowledged {
  readonly node: number;
  readonly record: Record;
  readonly disks: readonly DiskView[];
}

export function twoDisksChecker(keysOf: Acknowledges): Checker {
  const nodes: AtNode[] = [];
  /** Every disk that was ever in use, with its machine. */
  const disks = new Map<DiskView, number>();
  const acknowledged = new Map<string, Acknowledged>();
  const visible = ({ node, effect }: Observed<'visible'>, world: WorldView) => {
    if (effect.kind !== 'respond') return undefined;
    const { records = [] } = nodes[node]!.pending.get(effect.request) ?? {};
    nodes[node]!.pending.delete(effect.request);
    if (effect.response.status === 503) return undefined;
    for (const record of records) {
      const holders = [...disks.keys()].filter((disk) => holds(disk, record, world));
      if (holders.every((disk) => disks.get(disk) === node)) {
        const end = `n${node} acknowledges ${recordText(record)}, which no other machine has`;
        return {
          invariant: INVARIANT,
          nodes: [node],
          explanation: relatedEvents(world, record.id, end),
        };
      }
      acknowledged.set(keyText(record), { node, record, disks: holders });
    }
    return undefined;
  };
  return {
    name: 'two-disks',
    assumesHonestPeers: true,
    watches: ['start', 'step', 'visible'],
    observe: (observation, world) => {
      if (observation.kind === 'step')
        return step(keysOf, nodes[observation.node]!, observation, world);
      if (observation.kind === 'visible') return visible(observation, world);
      if (observation.kind !== 'start') return undefined;
      disks.set(observation.disk, observation.node);
      const maps = { inputs: new Map(), pending: new Map(), emitted: new Map() };
      nodes[observation.node] = { ...maps, hasPeers: false, hadFailure: false };
      return undefined;
    },
    atEnd: (world) => [...acknowledged.values()].flatMap((each) => lost(each, world)).slice(0, 3),
  };
}

function step(
  keysOf: Acknowledges,
  at: AtNode,
  observed: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const { node, now, input, effects } = observed;
  const durability = durabilityOf(world.nodes[node]!, world.options);
  if (world.options.nodes < 2 || durability === 'local') return undefined;
  if (input.kind === 'request' || input.kind === 'command') at.inputs.set(input.request, input);
  at.hadFailure ||= input.kind === 'unreachable';
  let written: readonly Record[] = [];
  for (const effect of effects) {
    at.hadFailure ||= isAboutPeer(effect);
    if (effect.kind === 'members')
      at.hasPeers = effect.members.some(({ node }) => !effect.farewells.includes(node));
    else if (effect.kind === 'persist') {
      written = effect.records;
      for (const record of written) at.emitted.set(keyText(record), record);
      for (const key of effect.forget) at.emitted.delete(keyText(key));
    } else if (effect.kind === 'respond') {
      const { disk } = world.nodes[node]!;
      const request = at.inputs.get(effect.request);
      // A forwarded response was checked on the node that produced it.
      const isOwn = request !== undefined && effect.response.from === undefined;
      const isBound = at.hasPeers || durability === 'strict';
      const keys = isOwn && isBound ? keysOf(request, effect.response, written, world) : [];
      const records = keys.flatMap((key) => {
        return at.emitted.get(keyText(key)) ?? disk.get(key.kind, key.id) ?? [];
      });
      at.inputs.delete(effect.request);
      // A second answer is the 503 of strict mode. The first must then never become visible.
      if (!at.pending.has(effect.request))
        at.pending.set(effect.request, { records, monoMs: now.monoMs });
      written = [];
    } else if (effect.kind === 'release' && effect.outcome !== 'replicated') {
      const waitedMs = now.monoMs - at.pending.get(effect.request)!.monoMs;
      const isExcused = at.hadFailure || !at.hasPeers || waitedMs >= LIMITS.acknowledgeMs;
      if (!isExcused) {
        const end = `n${node} stops waiting after ${waitedMs} ms, although no sync has failed`;
        return { invariant: INVARIANT, nodes: [node], explanation: nodeHistory(world, node, end) };
      }
      if (durability !== 'strict') at.pending.delete(effect.request);
    }
  }
  return undefined;
}

/** A warning that a peer's response was not accepted. */
function isAboutPeer(effect: Effect): boolean {
  return effect.kind === 'log' && effect.level === 'warn' && 'peer' in effect.fields;
}

function holds(disk: DiskView, record: Record, world: WorldView): boolean {
  const held = disk.get(record.kind, record.id);
  if (held !== undefined)
    return regressedField(world.schema, record.kind, record.fields, held.fields) === undefined;
  // It was deleted since, and the tombstone has been purged.
  const isPurged =
    world.schema.isDeletable(record.kind) && seenSeq(disk, record.dot.origin) >= record.dot.seq;
  return isPurged || world.ledger.mayLack(0, record, { isOnDisk: true });
}

function lost({ node, record, disks }: Acknowledged, world: WorldView): readonly Finding[] {
  const { cluster, schema } = world;
  if (!cluster.some(({ disk }) => disks.includes(disk))) return [];
  // A node that was away keeps its older version if the others swept the record meanwhile.
  if (world.ledger.mayLack(0, record, { isOnDisk: true })) return [];
  const lacking = cluster.find(({ disk }) => {
    // A later deletion may have been purged.
    const isDeleted = schema.isDeletable(record.kind) && !disk.get(record.kind, record.id);
    return !isDeleted && !holds(disk, record, world);
  });
  if (lacking === undefined) return [];
  const end = `n${node} acknowledged ${recordText(record)}, but n${lacking.index} lacks it`;
  return [
    {
      invariant: SURVIVES,
      nodes: [lacking.index],
      explanation: relatedEvents(world, record.id, end),
    },
  ];
}
