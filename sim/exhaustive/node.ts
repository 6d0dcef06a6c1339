// One node of a replication model, as plain data (replica state and records), stepped by the core's
// production functions. Every step is immediately durable: a crash between steps loses only a
// message, which the model can lose anyway. Nodes are interned: equal values share an id, so steps
// can be memoized. world.ts chooses the steps.

import { compareText } from '../../core/crdt/canonical.ts';
import {
  type Delta,
  decodeDelta,
  decodeRequest,
  encodeDelta,
  encodeRequest,
} from '../../core/crdt/delta.ts';
import { keyedHash } from '../../core/crdt/digest.ts';
import { leqFields } from '../../core/crdt/merge.ts';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { adoptOrphans } from '../../core/crdt/orphans.ts';
import { receive, syncRequest } from '../../core/crdt/receive.ts';
import { keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import {
  type Change,
  emptyReplica,
  pullEverything,
  purge,
  type ReplicaState,
  type ReplicaUpdate,
  reincarnate,
  write,
} from '../../core/crdt/replica.ts';
import { serve } from '../../core/crdt/serve.ts';
import type { View } from '../../core/crdt/view.ts';
import { nextIncarnation } from '../../core/gossip/sync/incarnation.ts';
import type { Json } from '../../core/lib/json.ts';
import { SCHEMA } from '../../core/modules.ts';
import { fakeSha256 } from '../lib/hash.ts';
import { memo } from './memo.ts';

export interface SmallNode {
  /** Equal nodes have equal ids. */
  readonly id: number;
  readonly replica: ReplicaState;
  readonly records: ReadonlyMap<string, StoredRecord>;
}

/** A message in flight. Equal messages are the same object. */
export interface Message {
  readonly id: number;
  readonly kind: 'ask' | 'page';
  readonly from: number;
  readonly to: number;
  readonly json: Json;
}

/** The result of a node's step. */
export interface StepResult {
  readonly node: SmallNode;
  /** The events that this node originated in the step. */
  readonly events: readonly StoredRecord[];
  /** A violation caused by the step itself. */
  readonly wrong?: string;
}

/** The functions that implement a node. Tests substitute faulty ones. */
export interface Engine {
  readonly serve: typeof serve;
  readonly receive: typeof receive;
  readonly write: typeof write;
  readonly reincarnate: typeof reincarnate;
  readonly purge: typeof purge;
}

export const REAL_ENGINE: Engine = { serve, receive, write, reincarnate, purge };

const HASH = keyedHash([1, 2, 3, 4], fakeSha256);
const BYTES = 1_000_000;
/** Tombstones are purged as if this much time had passed. */
const LATER_MS = 2 ** 47;
const NO_NODE = '-';

export class Nodes {
  readonly #engine: Engine;
  readonly #pageRecords: number;
  readonly #nodes = new Map<string, SmallNode>();
  readonly #letters = new Map<string, Message>();
  readonly #restarted = new Map<string, SmallNode>();
  readonly #written = new Map<string, StepResult>();
  readonly #purged = new Map<SmallNode, SmallNode>();
  readonly #requests = new Map<string, Message>();
  readonly #responses = new Map<string, Message>();
  readonly #taken = new Map<string, StepResult>();
  readonly #pages = new WeakMap<Message, Delta>();

  constructor(engine: Engine, pageRecords: number) {
    this.#engine = engine;
    this.#pageRecords = pageRecords;
  }

  /** A node with a fresh database. */
  fresh(index: number): SmallNode {
    return this.#node(emptyReplica(SCHEMA, `n${index}.0`, `b${index}-0`), new Map());
  }

  /** Restarts a node from its durable state, for the `start`-th time. */
  restart(node: SmallNode, index: number, start: number): SmallNode {
    return memo(this.#restarted, `${node.id} ${index} ${start}`, () => {
      const metadata = new Map<string, string>();
      for (const [name, value] of changedMetadata(undefined, node.replica))
        metadata.set(name, value!);
      const replica = replicaFrom(SCHEMA, metadata, `b${index}-${start}`) as ReplicaState;
      const next = this.#engine.reincarnate(replica, nextIncarnation(replica));
      return this.#node(next, node.records);
    });
  }

  write(node: SmallNode, change: Change): StepResult {
    return memo(this.#written, `${node.id} ${JSON.stringify(change)}`, () => {
      return this.#after(node, this.#engine.write(node.replica, HASH, [change]));
    });
  }

  purge(node: SmallNode): SmallNode {
    return memo(this.#purged, node, () => {
      const tombstones = [...node.records.values()].filter((record) => SCHEMA.isTombstone(record));
      return this.#after(node, this.#engine.purge(node.replica, tombstones, LATER_MS, 0)).node;
    });
  }

  /** Adopts orphans: records whose dots no version vector covers. */
  settle(node: SmallNode): StepResult {
    if (node.replica.ahead.size === 0) return { node, events: [] };
    return this.#after(node, adoptOrphans(node.replica, viewOf(node), HASH, 1000));
  }

  /** The sync request from `from` to `to`. */
  syncRequest(node: SmallNode, from: number, to: number): Message {
    return memo(this.#requests, `${node.id} ${from} ${to}`, () => {
      return this.#letter('ask', from, to, encodeRequest(syncRequest(node.replica, `n${to}`)));
    });
  }

  /** The node's response to a sync request. */
  answer(node: SmallNode, { id, from, to, json }: Message): Message {
    return memo(this.#responses, `${node.id} ${id}`, () => {
      const limits = { records: this.#pageRecords, bytes: BYTES };
      const page = this.#engine.serve(node.replica, viewOf(node), decodeRequest(json)!, limits);
      return this.#letter('page', to, from, encodeDelta(page));
    });
  }

  /** Merges a delta, as core/gossip/sync/session.ts does. */
  take(node: SmallNode, letter: Message): StepResult {
    return memo(this.#taken, `${node.id} ${letter.id}`, () => this.#take(node, letter));
  }

  #take(node: SmallNode, letter: Message): StepResult {
    const peer = `n${letter.from}`;
    const page = memo(this.#pages, letter, () => decodeDelta(SCHEMA, letter.json)!);
    const receipt = this.#engine.receive(node.replica, viewOf(node), HASH, peer, page, 0);
    if (receipt.result === 'forgotten') {
      const wrong = 'a peer has seen writes of this node that it never made';
      return { node, events: [], wrong };
    }
    const taken = this.#after(node, receipt);
    if (receipt.agrees !== false) return taken;
    const healing = pullEverything(taken.node.replica, peer);
    const wrong = 'digests differ at equal vectors';
    return { ...taken, node: this.#node(healing, taken.node.records), wrong };
  }

  #after(node: SmallNode, { state, put, remove }: ReplicaUpdate): StepResult {
    const records = new Map(node.records);
    let wrong: string | undefined;
    for (const record of put) {
      const before = records.get(keyText(record));
      if (before !== undefined && !leqFields(SCHEMA, record.kind, before.fields, record.fields)) {
        wrong = `${keyText(record)} steps back`;
      }
      records.set(keyText(record), record);
    }
    for (const key of remove) {
      if (!SCHEMA.isDeletable(key.kind)) wrong = `${keyText(key)} is removed`;
      records.delete(keyText(key));
    }
    const events = put.filter(({ dot }) => dot.origin === state.origin);
    const after = this.#node(state, records);
    return { node: after, events, ...(wrong !== undefined && { wrong }) };
  }

  #node(replica: ReplicaState, records: ReadonlyMap<string, StoredRecord>): SmallNode {
    const key = nodeText(replica, records);
    return memo(this.#nodes, key, () => ({ id: this.#nodes.size, replica, records }));
  }

  #letter(kind: Message['kind'], from: number, to: number, json: Json): Message {
    const key = `${kind} ${from} ${to} ${JSON.stringify(json)}`;
    return memo(this.#letters, key, () => ({ id: this.#letters.size, kind, from, to, json }));
  }
}

function viewOf({ records }: SmallNode): View {
  const sorted = (): StoredRecord[] => [...records.values()];
  return {
    load: (keys: readonly RecordKey[]) => keys.map((key) => records.get(keyText(key))),
    ranges: (ranges, limit) => {
      return ranges.map(({ origin, afterSeq, limit: max = limit }) => {
        const beyond = sorted().filter(({ dot }) => dot.origin === origin && dot.seq > afterSeq);
        return beyond.sort((a, b) => a.dot.seq - b.dot.seq).slice(0, max);
      });
    },
    deletables: (after, limit) => {
      const found = sorted().filter((record) => {
        return SCHEMA.isDeletable(record.kind) && (after === null || order(after, record) < 0);
      });
      return found.sort(order).slice(0, limit);
    },
  };
}

function order(a: RecordKey, b: RecordKey): number {
  return compareText(a.kind, b.kind) || compareText(a.id, b.id);
}

/** A key that covers all state that can affect the node's next step. */
function nodeText(replica: ReplicaState, records: ReadonlyMap<string, StoredRecord>): string {
  const { origin, seq, seen, gcWatermark, ahead, digest, peerDay, boot, generation, chains } =
    replica;
  const rows = [...records.values()].sort(order).map((record) => {
    return [record.kind, record.id, record.dot.origin, record.dot.seq, record.fields];
  });
  const pulls = [...replica.pulls].sort(([a], [b]) => compareText(a, b)).map(plain);
  const vectors = [seen, gcWatermark, ahead, digest.sums].map(sortedEntries);
  return JSON.stringify([
    [origin, seq, digest.horizonDay, peerDay, boot, generation, chains],
    plain(replica.loaded),
    vectors,
    [...replica.adopted].sort(),
    pulls,
    rows,
  ]);
}

/** Converts nested maps and objects to arrays, for JSON. */
function plain(value: unknown): unknown {
  if (value instanceof Map) return sortedEntries(value).map(plain);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value ?? NO_NODE;
  return Object.entries(value).map(([name, member]) => [name, plain(member)]);
}

function sortedEntries(map: ReadonlyMap<unknown, unknown>): readonly (readonly unknown[])[] {
  return [...map].sort(([a], [b]) => compareText(String(a), String(b)));
}
