// The state of a node: its replica, cache and clock, and the gossip and lease state machines.
// Invariant: records change only in `commit`, which returns the effect that makes the change durable.
// It never stores a write that peers would reject.

import { type KeyedHash, keyedHash } from '../crdt/digest.ts';
import { follow, HLC_ZERO, nextTimestamp, type Timestamp } from '../crdt/hlc.ts';
import { changedMetadata } from '../crdt/metadata.ts';
import { Recent } from '../crdt/recent.ts';
import {
  type Draft,
  isLocal,
  keyOf,
  NO_EVENT,
  type RecordKey,
  type StoredRecord,
} from '../crdt/record.ts';
import {
  type Change,
  type ReplicaState,
  reincarnate,
  storedVector,
  write,
  writtenAlone,
} from '../crdt/replica.ts';
import { beginScrub } from '../crdt/scrub.ts';
import type { MembershipEvent } from '../gossip/contract.ts';
import { Gossip } from '../gossip/gossip.ts';
import { Readiness } from '../gossip/readiness.ts';
import { nextIncarnation } from '../gossip/sync/incarnation.ts';
import { RecordCheck } from '../gossip/sync/record-check.ts';
import { LEASE, Leases, OWNERSHIP_TTL_MS } from '../lease/leases.ts';
import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import type { Now } from '../lib/time.ts';
import { Cache } from './cache.ts';
import type { Context } from './context.ts';
import type { App, Persist } from './contract.ts';
import { ACTIVE } from './jobs.ts';
import type { Registry } from './registry.ts';
import type { Backing, Transaction } from './transaction.ts';

/** A write that peers would reject, and the part of its record that is invalid. */
export interface InvalidWrite {
  readonly kind: 'invalid';
  readonly key: RecordKey;
  readonly field: string;
}

export class State<A extends App> implements Context<A>, Backing<A> {
  readonly options: A['options'];
  policy: A['options']['policy'];
  now: Now = { wallMs: 0, monoMs: 0 };
  replica: ReplicaState;
  readonly hash: KeyedHash | undefined;
  readonly gossip: Gossip | undefined;
  readonly leases: Leases | undefined;
  readonly slots = new Map<object, unknown>();
  readonly cache: Cache;
  readonly recent: Recent | undefined;
  readonly readiness: Readiness;
  readonly #registry: Registry<A>;
  readonly #check: RecordCheck;
  #clock = HLC_ZERO;

  constructor(registry: Registry<A>, options: A['options'], seed: number) {
    const { schema, jobs } = registry;
    const { gossip, node, limits } = options;
    this.#registry = registry;
    this.options = options;
    this.policy = options.policy;
    this.replica = { ...options.replica, schema };
    const startJobs = [...jobs.keys()].filter((name) => jobs.get(name)!.on?.includes('start'));
    const readiness = new Readiness(startJobs, gossip !== undefined);
    this.readiness = readiness;
    const stored = storedVector(this.replica);
    const size = limits?.cacheRecords ?? LIMITS.cacheRecords;
    // In a cluster, the scrub after a start fills the filter for every kind.
    const filtered = schema.kinds
      .filter(({ isFiltered }) => isFiltered || gossip)
      .map(({ name }) => name);
    this.cache = new Cache(size, LIMITS.writtenFilterBits, stored.size === 0, filtered);
    this.recent = gossip && new Recent(Math.ceil(size / LIMITS.cachePerRecent), stored);
    const { sha256 } = options.primitives;
    const validator = this.#validate.bind(this);
    this.gossip = gossip && new Gossip(gossip, { schema, validator, sha256, seed, readiness });
    this.hash = this.gossip?.hash ?? (options.digestKey && keyedHash(options.digestKey, sha256));
    // A single node may become part of a cluster later.
    this.#check = this.gossip?.check ?? new RecordCheck(schema, validator);
    const ttlMs = gossip?.ownershipTtlMs ?? OWNERSHIP_TTL_MS;
    this.leases = gossip && new Leases({ node, ttlMs, stepMs: 2 * gossip.intervalMs, sha256 });
  }

  get node(): Context<A> {
    return this;
  }

  get unready(): string | undefined {
    return this.readiness.reason;
  }

  nextTimestamp(): Timestamp {
    const [timestamp, clock] = nextTimestamp(this.#clock, this.now.wallMs, this.options.node);
    this.#clock = clock;
    return timestamp;
  }

  membershipChanged(tx: Transaction<A>, event: MembershipEvent): void {
    for (const module of this.#registry.modules) module.membershipChanged?.(tx, event);
  }

  /**
   * In a cluster, every process writes under a new origin, because it cannot tell whether its
   * database is the latest, a backup, or a copy that also runs elsewhere.
   */
  reincarnate(): Persist {
    const before = this.replica;
    this.replica = reincarnate(beginScrub(before), nextIncarnation(before, this.options.node));
    const metadata = changedMetadata(before, this.replica);
    return { kind: 'persist', records: [], forget: [], metadata };
  }

  /** Applies all of a transaction or none. Returns undefined if it changes nothing durable. */
  commit(tx: Transaction<A>): Persist | InvalidWrite | undefined {
    assert(tx.replica === this.replica, 'a transaction must commit on the state that it has read');
    const { cache, recent, leases } = this;
    const changes: Change[] = [];
    const drafts: Draft[] = [];
    for (const draft of tx.drafts.values()) {
      if (isLocal(draft)) drafts.push(draft);
      else changes.push({ before: cache.get(draft) ?? undefined, ...draft });
    }
    const isMerge = tx.update !== undefined;
    assert(
      !isMerge || changes.length === 0,
      'a transaction must not both write and merge replicated records',
    );
    const update = tx.update ?? write(this.replica, this.hash, changes);
    const { put, remove } = update;
    const state = tx.isSingleNode && put.length > 0 ? writtenAlone(update.state) : update.state;
    const invalid = isMerge ? undefined : this.#firstInvalid(put);
    if (invalid !== undefined) return invalid;
    const forget = [...remove.map(keyOf), ...tx.forgotten];
    const metadata = changedMetadata(this.replica, state);
    assert(
      tx.sidecar === undefined || drafts.length > 0,
      'a sidecar must be written together with a local record',
    );
    this.replica = state;
    if (put.length + forget.length + metadata.size + drafts.length === 0) return undefined;
    // A merge has looked up each record, so a new one is known to be absent. Replication also
    // rewrites records that it read by range, which are not cached but are not new either.
    const isNew = (record: StoredRecord): boolean =>
      isMerge ? cache.get(record) === null : !cache.get(record);
    const isBulk = put.length > LIMITS.bulkRecords;
    const previous = (record: StoredRecord) => cache.get(record) ?? undefined;
    const commit = { records: put, metadata, isMerge, isBulk, isNew, previous };
    // Before the cache is written, which `isNew` and `previous` rely on.
    for (const module of this.#registry.modules)
      drafts.push(...(module.committed?.(this, commit) ?? []));
    const keep = isBulk ? 'pass' : 'write';
    for (const record of put) {
      cache[keep](record);
      // Every peer is about to be sent our own writes, however many there are.
      recent?.[isMerge ? keep : 'write'](record);
      leases?.step(this.now.monoMs, { kind: 'stored', record, isActive: this.#isLeased(record) });
    }
    for (const key of forget) {
      cache.remove(key);
      recent?.remove(key);
      leases?.step(this.now.monoMs, { kind: 'removed', key });
    }
    if (isMerge) this.#clock = follow(this.#clock, put, this.now.wallMs);
    const local = drafts.map((draft) => ({ ...draft, dot: NO_EVENT }));
    for (const record of local) cache[local.length > LIMITS.fewRecords ? 'pass' : 'write'](record);
    const own = local.length > 0 && { local, sidecar: tx.sidecar };
    return { kind: 'persist', records: put, forget, metadata, ...own };
  }

  #firstInvalid(records: readonly StoredRecord[]): InvalidWrite | undefined {
    for (const record of records) {
      const field = this.#check.invalidPart(record);
      if (field === undefined) continue;
      // A node without peers never sets a record aside, so it must be able to revoke an invalid one.
      const before = !this.gossip?.membership.members.size && this.cache.get(record);
      if (!before || this.#check.invalidPart(before) === undefined)
        return { kind: 'invalid', key: keyOf(record), field };
    }
    return undefined;
  }

  #isLeased(record: StoredRecord): boolean {
    const { work, schema } = this.#registry;
    return work.has(record.kind) ? schema.stateOf(record) === ACTIVE : record.kind === LEASE.name;
  }

  #validate(record: StoredRecord, ours: StoredRecord | undefined): string | undefined {
    for (const module of this.#registry.modules) {
      const part = module.validate?.(this, record, ours);
      if (part !== undefined) return part;
    }
    return undefined;
  }
}
