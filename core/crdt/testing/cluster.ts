// Connected replicas in one process, for tests. Messages stay in flight until the test delivers,
// duplicates or drops them. Every commit is durable, and the test controls time.
// Invariant: after any step, `check` passes on every node: it holds everything that its vector
// covers.

import * as assert from 'uvu/assert';
import type { Json } from '../../lib/json.ts';
import { DAY_MS } from '../../lib/time.ts';
import { SCHEMA } from '../../modules.ts';
import { compareText, sameJson } from '../canonical.ts';
import {
  decodeDelta,
  decodeRequest,
  encodeDelta,
  encodeRequest,
  type SyncRequest,
} from '../delta.ts';
import { compare } from '../merge.ts';
import { changedMetadata, replicaFrom } from '../metadata.ts';
import { adoptOrphans } from '../orphans.ts';
import { receive, syncRequest } from '../receive.ts';
import { type Fields, keyText, type StoredRecord } from '../record.ts';
import {
  type Change,
  compareDay,
  emptyReplica,
  expire,
  expiryWatermarkMs,
  pullEverything,
  purge,
  type ReplicaState,
  type ReplicaUpdate,
  reincarnate,
  vectorOf,
  write,
  writtenAlone,
} from '../replica.ts';
import { beginScrub, scrub } from '../scrub.ts';
import { serve } from '../serve.ts';
import { covers, dotText, type VersionVector } from '../version-vector.ts';
import type { View } from '../view.ts';
import { HASH } from './hash.ts';

export const TTL_MS = 2 * DAY_MS;

export type Message = { from: number; to: number; ask?: Json; page?: Json };

export interface Node {
  name: string;
  state: ReplicaState;
  records: Map<string, StoredRecord>;
  metadata: Map<string, string>;
  known: Map<number, VersionVector>;
  backup: { records: Map<string, StoredRecord>; metadata: Map<string, string> } | undefined;
}

export class Cluster {
  readonly nodes: Node[];
  readonly wire: Message[] = [];
  /** Every event so far, by dot. */
  readonly history = new Map<string, StoredRecord>();
  readonly deleted = new Set<string>();
  readonly reached = new Set<string>();
  limits = { records: 2, bytes: 100_000 };
  nowMs = 100 * DAY_MS;
  /** The latest order expiry horizon that any node has reached. */
  horizonMs = 0;
  /** A database has lost a row, so contents may differ at equal vectors. */
  isDamaged = false;
  #serial = 0;

  constructor(size: number) {
    this.nodes = Array.from({ length: size }, (_, i) => {
      const state = emptyReplica(SCHEMA, `n${i}.i0`, `boot${i}`);
      const metadata = new Map<string, string>();
      for (const [name, value] of changedMetadata(undefined, state)) metadata.set(name, value!);
      return {
        name: `n${i}`,
        state,
        metadata,
        records: new Map(),
        known: new Map(),
        backup: undefined,
      };
    });
  }

  unique(): number {
    return ++this.#serial;
  }

  stamp(node: Node, skew: number): string {
    const ms = (this.nowMs + (skew - 3) * 1000).toString(16).padStart(12, '0');
    return `${ms}-${this.unique().toString(16).padStart(4, '0')}-${node.name}`;
  }

  view(node: Node): View {
    const all = [...node.records.values()];
    return {
      load: (keys) => keys.map((key) => node.records.get(keyText(key))),
      ranges: (ranges, limit) =>
        ranges.map(({ origin, afterSeq, limit: max = limit }) =>
          all
            .filter(({ dot }) => dot.origin === origin && dot.seq > afterSeq)
            .sort((a, b) => a.dot.seq - b.dot.seq)
            .slice(0, max),
        ),
      deletables: (after, limit) =>
        all
          .filter(({ kind }) => SCHEMA.isDeletable(kind))
          .sort((a, b) => compareText(a.kind, b.kind) || compareText(a.id, b.id))
          .filter(
            ({ kind, id }) =>
              after === null || (compareText(kind, after.kind) || compareText(id, after.id)) > 0,
          )
          .slice(0, limit),
    };
  }

  /** Makes an outcome durable, as one transaction would. */
  commit(node: Node, outcome: ReplicaUpdate): void {
    for (const record of outcome.put) {
      const dot = dotText(record.dot);
      const event = this.history.get(dot);
      assert.ok(event === undefined || sameJson(event.fields, record.fields), `${dot} used twice`);
      this.history.set(dot, record);
      if (SCHEMA.isTombstone(record)) this.deleted.add(keyText(record));
      node.records.set(keyText(record), record);
    }
    for (const key of outcome.remove) node.records.delete(keyText(key));
    for (const [name, value] of changedMetadata(node.state, outcome.state)) {
      if (value === null) node.metadata.delete(name);
      else node.metadata.set(name, value);
    }
    node.state = outcome.state;
  }

  keep(node: Node, state: ReplicaState): void {
    this.commit(node, { state, put: [], remove: [] });
  }

  put(node: Node, kind: string, id: string, fields: Fields): void {
    const before = node.records.get(`${kind}/${id}`);
    const change = { kind, id, before, fields: { ...before?.fields, ...fields } };
    this.commit(node, write(node.state, HASH, [change]));
  }

  requestSync(from: number, to: number): void {
    this.wire.push({
      from,
      to,
      ask: encodeRequest(syncRequest(this.nodes[from]!.state, `n${to}`)),
    });
  }

  push(from: number, to: number): void {
    const vector = this.nodes[from]!.known.get(to) ?? new Map();
    this.answer(from, to, {
      origin: null,
      vector,
      cursor: null,
      chain: '',
      scan: null,
      clockMs: 0,
    });
  }

  answer(from: number, to: number, request: SyncRequest): void {
    const node = this.nodes[from]!;
    node.known.set(to, request.vector);
    const page = serve(node.state, this.view(node), request, this.limits);
    this.wire.push({ from, to, page: encodeDelta(page) });
  }

  deliver(message: Message): void {
    const node = this.nodes[message.to]!;
    if (message.ask !== undefined) {
      this.answer(
        message.to,
        message.from,
        decodeRequest(JSON.parse(JSON.stringify(message.ask)))!,
      );
      return;
    }
    const page = decodeDelta(SCHEMA, JSON.parse(JSON.stringify(message.page)));
    assert.ok(page !== undefined, 'an honest page is readable');
    const peer = `n${message.from}`;
    let receipt = receive(node.state, this.view(node), HASH, peer, page, this.nowMs - DAY_MS);
    if (receipt.result === 'forgotten') {
      this.reached.add('forgotten');
      this.keep(node, reincarnate(node.state, `${node.name}.i${this.unique()}`));
      receipt = receive(node.state, this.view(node), HASH, peer, page, this.nowMs - DAY_MS);
    }
    assert.is.not(receipt.result, 'forgotten');
    assert.ok(receipt.agrees !== false || this.isDamaged, 'equal vectors, different contents');
    if (receipt.agrees) this.reached.add('agreed');
    if (receipt.remove.length > 0) this.reached.add('reconciled');
    if (receipt.put.some(({ dot }) => dot.origin === node.state.origin)) this.reached.add('joined');
    if (receipt.state.generation > node.state.generation) this.reached.add('late');
    this.commit(node, receipt);
    if (receipt.agrees !== false) return;
    const { state } = node;
    this.keep(node, pullEverything(state.scrub === null ? beginScrub(state) : state, peer));
  }

  /** The database loses a row, and nothing else changes. */
  lose(node: Node, key: string): void {
    assert.ok(node.records.delete(key), `${node.name} has no ${key}`);
    this.isDamaged = true;
  }

  /** Fetches everything, as after a divergence. */
  everything(from: number, to: number): void {
    const node = this.nodes[from]!;
    this.keep(node, pullEverything(node.state, `n${to}`));
    this.requestSync(from, to);
    this.deliver(this.wire.pop()!);
    this.deliver(this.wire.pop()!);
  }

  /** Restarts from the durable state. */
  restart(node: Node, isSure: boolean): void {
    const boot = `reboot${this.unique()}`;
    const state = replicaFrom(SCHEMA, node.metadata, boot) as ReplicaState;
    node.known.clear();
    node.state = state;
    this.keep(node, beginScrub(state));
    if (!isSure) this.keep(node, reincarnate(node.state, `${node.name}.i${this.unique()}`));
  }

  /** Checks the invariants of a node. */
  check(node: Node): void {
    const vector = vectorOf(node.state);
    for (const record of node.records.values()) {
      const expiresMs = SCHEMA.expiresMsOf(record) ?? Infinity;
      assert.ok(expiresMs >= expiryWatermarkMs(node.state), `${record.id} is back`);
    }
    for (const event of this.history.values()) {
      if (!covers(vector, event.dot)) continue;
      // A record that has expired on some node may have been dropped along with its last write.
      if ((SCHEMA.expiresMsOf(event) ?? Infinity) < this.horizonMs) continue;
      const held = node.records.get(keyText(event));
      if (held === undefined) {
        const isDeleted = this.deleted.has(keyText(event));
        assert.ok(isDeleted, `${node.name} covers ${dotText(event.dot)} and lacks it`);
      } else if (!SCHEMA.isTombstone(held)) {
        const relation = compare(SCHEMA, event.kind, event.fields, held.fields);
        const isHeld = relation === 'equal' || relation === 'less';
        assert.ok(isHeld, `${node.name} covers ${dotText(event.dot)} and holds less`);
      }
    }
  }
}

/** Writes as a standalone node that keeps no digest, then restarts in the cluster. */
export function runStandalone(cluster: Cluster, node: Node, change: Change): void {
  const update = write(node.state, undefined, [change]);
  cluster.commit(node, { ...update, state: writtenAlone(update.state) });
  cluster.restart(node, false);
}

/** Adds two more records to the digest, if it is incomplete. */
export function countAt(cluster: Cluster, node: Node): void {
  if (node.state.scrub === null) return;
  cluster.commit(node, scrub(node.state, cluster.view(node), HASH, 2));
  if (node.state.scrub === null) cluster.reached.add('counted');
}

/** Adopts the records that a vanished sender left behind as this node's own events. */
export function settleAt(cluster: Cluster, node: Node): void {
  if (node.state.ahead.size === 0) return;
  cluster.reached.add('settled');
  cluster.commit(node, adoptOrphans(node.state, cluster.view(node), HASH, 2));
}

/** Purges tombstones that are old by the cluster's clock. */
export function purgeAt(cluster: Cluster, node: Node): void {
  const outcome = purge(node.state, [...node.records.values()], cluster.nowMs, TTL_MS);
  if (outcome.remove.length > 0) cluster.reached.add('purged');
  cluster.commit(node, outcome);
}

/** Removes orders that expired a day ago. */
export function expireAt(cluster: Cluster, node: Node): void {
  const state = expire(node.state, cluster.nowMs, DAY_MS);
  const remove = [...node.records.values()].filter((record) => {
    return (SCHEMA.expiresMsOf(record) ?? Infinity) < expiryWatermarkMs(state);
  });
  if (remove.length > 0) cluster.reached.add('expired');
  cluster.horizonMs = Math.max(cluster.horizonMs, expiryWatermarkMs(state));
  cluster.commit(node, { state, put: [], remove });
}

/** Runs full rounds until nothing changes. Returns how many it took. */
export function heal(cluster: Cluster, bound: number): number {
  cluster.wire.length = 0;
  let stillRounds = 0;
  for (let round = 1; round <= bound; round++) {
    for (const node of cluster.nodes) while (node.state.scrub !== null) countAt(cluster, node);
    const before = cluster.nodes.map((node) => sketch(node)).join();
    const wasOpen = isFetching(cluster);
    for (const [from] of cluster.nodes.entries()) {
      for (const [to] of cluster.nodes.entries()) {
        if (from === to) continue;
        cluster.requestSync(from, to);
        cluster.deliver(cluster.wire.pop()!);
        cluster.deliver(cluster.wire.pop()!);
      }
    }
    const isOpen = isFetching(cluster);
    const isStill = cluster.nodes.map((node) => sketch(node)).join() === before;
    if (isStill && !wasOpen && !isOpen) return round;
    // Records that no vector covers after several quiet rounds have lost their sender.
    stillRounds = isStill ? stillRounds + 1 : 0;
    if (stillRounds >= 10) for (const node of cluster.nodes) settleAt(cluster, node);
  }
  return Infinity;
}

function isFetching(cluster: Cluster): boolean {
  return cluster.nodes.some(({ state }) => state.pulls.size + state.ahead.size > 0);
}

function sketch({ state, records }: Node): string {
  const dots = [...records.values()].map(({ dot }) => dotText(dot)).sort(compareText);
  return JSON.stringify([[...vectorOf(state)], [...state.ahead], dots]);
}

/** The records that a client can see: neither deleted nor expired on any node. */
export function alive(cluster: Cluster, node: Node): string[] {
  const horizon = Math.max(...cluster.nodes.map(({ state }) => compareDay(state))) * DAY_MS;
  return [...node.records.values()]
    .filter(
      (record) =>
        !SCHEMA.isTombstone(record) && (SCHEMA.expiresMsOf(record) ?? Infinity) >= horizon,
    )
    .map((record) => `${keyText(record)} ${JSON.stringify(Object.entries(record.fields).sort())}`)
    .sort(compareText);
}
