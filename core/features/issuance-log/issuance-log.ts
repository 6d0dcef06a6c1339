// A node's in-memory state for the issuance log: its Paxos state, the backlog, requests in flight
// and timers.
// Invariant: all of it is lost with the process, except `durable`, which mirrors the votes row.

import type { RangeQuery } from '../../crdt/columns.ts';
import { Backlog } from './backlog.ts';
import type { LogPolicy } from './contract.ts';
import type { Learner } from './learner.ts';
import { LOG_LIMITS } from './limits.ts';
import type { LoggedEntry } from './rows.ts';
import type { Votes } from './votes.ts';
import { startSlot, type WriteSlot } from './write-slot.ts';

/** The acceptor state that must survive a restart: the votes row. */
export interface DurableVotes {
  readonly votes: Votes;
  /** The log's root hash before the index being voted on, in base64. */
  readonly head: string;
  /** The highest epoch seen. */
  readonly epoch: number;
  /** The id under which this database first voted, and its write count, as in the vote file. */
  readonly voter: string;
  readonly count: number;
  /** The log size at which this node became the sole voter because the other was removed. */
  readonly left?: number;
}

/** What a peer last reported about its replica. */
interface PeerReplica {
  readonly size: number;
  readonly hasLostVotes: boolean;
}

export class IssuanceLog {
  policy: LogPolicy;
  readonly backlog: Backlog = new Backlog(LOG_LIMITS.logBacklog, true);
  /** MTC orders that need an entry, by `orderName`. They take priority. */
  readonly orders: Backlog = new Backlog(LOG_LIMITS.loggedOrders, false);
  /** Those that this node is issuing, with the index of the entry once it is logged. */
  readonly awaited: Map<string, number | undefined> = new Map();
  /** Undefined until the rows are loaded at startup. */
  durable: DurableVotes | undefined;
  slot: WriteSlot | undefined;
  /** The epoch in which this process writes. */
  epoch = 0;
  /** The last size that was signed, and whether signing is in progress. */
  signed = 0;
  isSigning = false;
  /** The log size when this node last renewed the writer lease. */
  renewedSize = 0;
  /** There may be entries to write, or votes to recover. */
  hasPendingWork = true;
  /** Until then, this node proposes batches even if another holds the writer lease. */
  overdueUntilMonoMs = 0;
  /** The cursor of the scan for unlogged certificates; undefined if no scan is running. */
  scannedTo: string | undefined;
  /** The ranges of new writes to scan instead of all certificates. */
  news: readonly RangeQuery[] = [];
  /** When the last full scan ran (Unix ms), and when the backlog is next saved. */
  walkedMs = 0;
  noteMonoMs = 0;
  /** Only one job runs at a time, or one could read what another is about to change. */
  #isWorking = false;
  mayHaveLostVotes = false;
  /** The catch-up round in flight for the next batch. */
  inquiry: Learner | undefined;
  /** The largest log size that a peer has reported. */
  maxPeerSize = 0;
  /** Members that have reported a replica since the members or the voters last changed. */
  readonly replicas: Map<string, PeerReplica> = new Map();
  /** Members whose last response was that they have no log, a different one, or none yet. */
  readonly absent: Set<string> = new Set();
  /** Members whose log has a different name or key. */
  readonly others: Set<string> = new Set();
  /** Members whose log has the same name but conflicting entries. */
  readonly forkedPeers: Set<string> = new Set();
  /** The IDs of the other members, and when they last changed. */
  #peers = '';
  #peersChangedMonoMs = Number.NEGATIVE_INFINITY;
  /** Deadlines on the monotonic clock. */
  #nextMonoMs = 0;
  writeMonoMs = 0;
  signMonoMs = 0;
  catchUpMonoMs = 0;
  #patientMonoMs = 0;
  #rescanMonoMs = 0;

  constructor(policy: LogPolicy) {
    this.policy = policy;
  }

  begin(node: string, durable: DurableVotes, signed: number): void {
    this.durable = durable;
    this.slot = startSlot(node, durable.votes);
    this.epoch = durable.epoch + 1;
    this.signed = signed;
  }

  /** This node has lost data, which may include votes. */
  noteDataLoss(): void {
    this.mayHaveLostVotes = true;
    this.#nextMonoMs = 0;
  }

  /** A change of members starts a roll call. */
  notePeers(peers: readonly string[], monoMs: number): void {
    const ids = peers.toSorted().join(' ');
    if (ids === this.#peers) return;
    this.#peers = ids;
    this.#peersChangedMonoMs = monoMs;
    // The round in flight may be waiting for a node that has left.
    this.inquiry = undefined;
    this.beginRollCall(monoMs);
  }

  /**
   * Repeats catch-up rounds until every peer has responded. That shows which of them can vote, and
   * tells them the size of this log.
   */
  beginRollCall(monoMs: number): void {
    this.replicas.clear();
    this.catchUpBy(monoMs);
  }

  hasResponded(peer: string): boolean {
    return this.replicas.has(peer) || this.absent.has(peer) || this.forkedPeers.has(peer);
  }

  /** Makes the next catch-up round due no later than this. */
  catchUpBy(monoMs: number): void {
    this.catchUpMonoMs = Math.min(this.catchUpMonoMs, monoMs);
  }

  /** Makes the next write due soon, unless it only waits for a retry. */
  skipInterval(monoMs: number): void {
    if (this.writeMonoMs <= monoMs + LOG_LIMITS.logRetryMs) return;
    this.writeMonoMs = monoMs + LOG_LIMITS.logPauseMs;
    this.hasPendingWork = true;
  }

  notePeerSize(size: number, monoMs: number): void {
    if (size <= Math.max(this.size, this.maxPeerSize)) return;
    this.maxPeerSize = size;
    this.catchUpMonoMs = Math.max(monoMs, this.#patientMonoMs);
    this.schedule(this.catchUpMonoMs);
  }

  /** Backs off after a fruitless catch-up round, because the peer with the longer log may be gone. */
  concludeInquiry(isLonger: boolean, monoMs: number): void {
    this.inquiry = undefined;
    if (!isLonger && this.maxPeerSize > this.size) {
      this.maxPeerSize = this.size;
      this.#patientMonoMs = monoMs + LOG_LIMITS.logRetryMs;
    }
    this.schedule(Math.max(this.catchUpMonoMs, monoMs));
  }

  /** There are unsigned entries or waiting orders, and signing is not in progress. */
  get isUnsigned(): boolean {
    return this.signFrom !== this.size && !this.isSigning;
  }

  /** The index from which subtrees must be signed for certificates to refer to. */
  get signFrom(): number {
    return Math.min(this.signed, ...[...this.awaited.values()].filter((at) => at !== undefined));
  }

  /** Schedules the next job once no work is due. Nothing is written before `fromMonoMs`. */
  planNext(hasPeers: boolean, fromMonoMs: number): void {
    this.#isWorking = false;
    if (hasPeers && this.inquiry === undefined) this.schedule(this.catchUpMonoMs);
    if (this.isUnsigned) this.schedule(this.signMonoMs);
    if (this.hasPendingWork) this.schedule(Math.max(this.writeMonoMs, fromMonoMs));
  }

  /** Returns whether work is due, and if so marks it as started. */
  takeDue(monoMs: number): boolean {
    if (monoMs < this.nextMonoMs) return false;
    this.#nextMonoMs = Number.POSITIVE_INFINITY;
    this.#isWorking = true;
    return true;
  }

  get nextMonoMs(): number {
    return this.#isWorking ? Number.POSITIVE_INFINITY : this.#nextMonoMs;
  }

  /** A certificate was written or merged. */
  enqueue(serial: string, monoMs: number): void {
    const wasFull = this.backlog.isFull;
    this.backlog.add(serial);
    this.hasPendingWork = true;
    // Write now, because an overflow would require a scan of the whole database.
    if (this.backlog.isFull && !wasFull) this.writeMonoMs = Math.min(this.writeMonoMs, monoMs);
    this.schedule(this.writeMonoMs);
  }

  /** An MTC order was finalized, so its entry is due at once. */
  enqueueOrder(name: string, monoMs: number): void {
    this.orders.add(name);
    this.hasPendingWork = true;
    this.writeMonoMs = Math.min(this.writeMonoMs, monoMs);
    this.schedule(monoMs);
  }

  /** Makes an order of this node wait for the log. `index`: its position, if it is already logged. */
  awaitOrder(name: string, index: number | undefined, monoMs: number): void {
    if (this.awaited.size >= LOG_LIMITS.loggedOrders && !this.awaited.has(name)) {
      this.orders.leaveOut();
      return;
    }
    this.awaited.set(name, index);
    if (index === undefined) {
      this.enqueueOrder(name, monoMs);
      this.catchUpBy(monoMs + LOG_LIMITS.logPauseMs);
    }
    this.schedule(monoMs);
  }

  /** Returns true once if orders were dropped for lack of space and half of it is free again. */
  takeLeftOutOrders(monoMs: number): boolean {
    const max = Math.max(this.awaited.size, this.orders.size);
    if (2 * max > LOG_LIMITS.loggedOrders || !this.orders.isIncomplete) return false;
    // Logged orders that other nodes have yet to finish can overflow the backlog in every scan.
    if (monoMs < this.#rescanMonoMs) {
      this.schedule(this.#rescanMonoMs);
      return false;
    }
    this.#rescanMonoMs = monoMs + LOG_LIMITS.logRetryMs;
    return this.orders.takeIncomplete();
  }

  /**
   * The interval between catch-up rounds, which find batches that other nodes have written. After
   * a change of members it starts short and doubles, so that every node soon knows the new voters.
   */
  catchUpIntervalMs(monoMs: number): number {
    const isAwaited = [...this.awaited.values()].includes(undefined);
    const backoffMs = isAwaited ? 0 : monoMs - this.#peersChangedMonoMs;
    return Math.min(this.policy.intervalMs, Math.max(backoffMs, LOG_LIMITS.logRetryMs));
  }

  /** The number of pending entries in memory. */
  get pendingCount(): number {
    return this.backlog.size + this.orders.size;
  }

  /** The number of entries in this replica. Only valid after `begin`. */
  get size(): number {
    return this.slot!.votes.place;
  }

  noteAppended(index: number, entries: readonly LoggedEntry[], monoMs: number): void {
    entries.forEach(({ serial }, at) => {
      this.backlog.remove(serial);
      this.orders.remove(serial);
      if (this.awaited.has(serial)) this.awaited.set(serial, index + at);
    });
    const isMore = this.backlog.size >= LOG_LIMITS.logBatchEntries || this.orders.size > 0;
    this.writeMonoMs = monoMs + (isMore ? LOG_LIMITS.logPauseMs : this.policy.intervalMs);
    this.hasPendingWork = true;
    if (this.size < this.maxPeerSize) this.catchUpMonoMs = monoMs;
    this.schedule(monoMs);
  }

  /** Another node has used this epoch or a later one. */
  outvoted(epoch: number, monoMs: number): void {
    this.epoch = Math.max(this.epoch, epoch) + 1;
    this.writeMonoMs = monoMs + LOG_LIMITS.logRetryMs;
    this.schedule(this.writeMonoMs);
  }

  /** Makes the next job due no later than this. */
  schedule(monoMs: number): void {
    this.#nextMonoMs = Math.min(this.#nextMonoMs, monoMs);
  }
}
