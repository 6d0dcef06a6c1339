// What a node holds of the issuance log besides its rows: its part in the votes, what the log lacks,
// what other nodes were asked, and when the next thing is due.
// Invariant: everything here is lost with the process, but for `durable`, which is as the row of the
// votes has it.

import { LIMITS } from '../contract/limits.ts';
import type { LogPolicy } from '../contract/log.ts';
import type { RangeQuery } from '../crdt/columns.ts';
import { Backlog } from './backlog.ts';
import { FORMAT } from './format.ts';
import type { Learner } from './learner.ts';
import type { LoggedEntry } from './rows.ts';
import type { Votes } from './votes.ts';
import { startSlot, type WriteSlot } from './write-slot.ts';

/** What has to survive: the row of the votes. */
export interface DurableVotes {
  readonly votes: Votes;
  /** The hash of the log before the place of the votes, in base64. */
  readonly head: string;
  /** The highest epoch that was heard of. */
  readonly epoch: number;
  /** Under which id this database began to vote, and how often: as in the file beside the key. */
  readonly voter: string;
  readonly count: number;
  /** The size of the log when this node went on alone, since the other voter was removed. */
  readonly left?: number;
}

export class IssuanceLog {
  policy: LogPolicy;
  readonly backlog: Backlog = new Backlog(LIMITS.logBacklog, true);
  /** Orders whose certificates begin with an entry (`orderName`): they go first. */
  readonly orders: Backlog = new Backlog(LIMITS.loggedOrders, false);
  /** Those of them that are this node's: where the entry is, once it is there. */
  readonly awaited: Map<string, number | undefined> = new Map();
  /** Undefined until the rows were read after the start. */
  durable: DurableVotes | undefined;
  slot: WriteSlot | undefined;
  /** The epoch in which this process writes. */
  epoch = 0;
  /** The size that was signed last, and whether the next one is being signed. */
  signed = 0;
  isSigning = false;
  /** The log was so long when this node renewed its lease on the write slot. */
  renewedSize = 0;
  /** The log may lack something, or this node its votes. */
  isWanting = true;
  /** Where the walk through the database goes on that looks for it; undefined: there is none. */
  walkedTo: string | undefined;
  /** What has to be looked through instead of all certificates. */
  news: readonly RangeQuery[] = [];
  /** When all were looked through the last time, Unix ms, and when it is noted next what is known. */
  walkedMs = 0;
  noteMonoMs = 0;
  /** One thing is done at a time, or one would read what another is about to change. */
  #isWorking = false;
  isDoubted = false;
  /** What the others are being asked about the next batch. */
  inquiry: Learner | undefined;
  /** The greatest size that another node has spoken of. */
  heardSize = 0;
  /** Members that have answered: they keep this log, too. */
  readonly keepers: Set<string> = new Set();
  /** Members that have answered last that they keep no log, or not this one. */
  readonly absent: Set<string> = new Set();
  /** Members that keep a log of another name or key. */
  readonly others: Set<string> = new Set();
  /** Members that have another log of the same name. */
  readonly strangers: Set<string> = new Set();
  /** Moments on the monotonic clock. */
  #nextMonoMs = 0;
  writeMonoMs = 0;
  signMonoMs = 0;
  askMonoMs = 0;
  /** Until then this node writes nothing: it is about to stop. */
  awayMonoMs = 0;
  #patientMonoMs = 0;

  constructor(policy: LogPolicy) {
    this.policy = policy;
  }

  begin(node: string, durable: DurableVotes, signed: number): void {
    this.durable = durable;
    this.slot = startSlot(node, durable.votes);
    this.epoch = durable.epoch + 1;
    this.signed = signed;
  }

  /** This node has forgotten something, and so perhaps votes. */
  doubt(): void {
    this.isDoubted = true;
    this.#nextMonoMs = 0;
  }

  /** Another node has spoken of a log so long. */
  hearOf(size: number, monoMs: number): void {
    if (size <= Math.max(this.size, this.heardSize)) return;
    this.heardSize = size;
    this.askMonoMs = Math.max(monoMs, this.#patientMonoMs);
    this.hurry(this.askMonoMs);
  }

  /** After an inquiry in vain the next one waits: somebody may have spoken of what nobody has. */
  concludeInquiry(isLonger: boolean, monoMs: number): void {
    this.inquiry = undefined;
    if (!isLonger) {
      this.heardSize = this.size;
      this.#patientMonoMs = monoMs + LIMITS.logRetryMs;
    }
    this.hurry(Math.max(this.askMonoMs, monoMs));
  }

  /** The log is longer than what was signed, or an order waits for it, and nobody signs it yet. */
  get isUnsigned(): boolean {
    return this.signFrom !== this.size && !this.isSigning;
  }

  /** From here on the log is to be signed in parts that certificates can name. */
  get signFrom(): number {
    return Math.min(this.signed, ...[...this.awaited.values()].filter((at) => at !== undefined));
  }

  /** When all that is due was done. `fromMonoMs`: nothing can be written before. */
  planNext(hasPeers: boolean, fromMonoMs: number): void {
    this.#isWorking = false;
    if (hasPeers && this.inquiry === undefined) this.hurry(this.askMonoMs);
    if (this.isUnsigned) this.hurry(this.signMonoMs);
    if (this.isWanting) this.hurry(Math.max(this.writeMonoMs, fromMonoMs));
  }

  /** Whether something is to be done now; says so once. */
  takeDue(monoMs: number): boolean {
    if (monoMs < this.nextMonoMs) return false;
    this.#nextMonoMs = Number.POSITIVE_INFINITY;
    this.#isWorking = true;
    return true;
  }

  /** When something is due next. */
  get nextMonoMs(): number {
    return this.#isWorking ? Number.POSITIVE_INFINITY : this.#nextMonoMs;
  }

  /** A certificate was written, or came. */
  lacks(serial: string, monoMs: number): void {
    const wasFull = this.backlog.isFull;
    this.backlog.add(serial);
    this.isWanting = true;
    // What there is no room for would have to be looked for in the whole database.
    if (this.backlog.isFull && !wasFull) this.writeMonoMs = Math.min(this.writeMonoMs, monoMs);
    this.hurry(this.writeMonoMs);
  }

  /** An order was decided on that gets its certificate by an entry: at once. */
  lacksOrder(name: string, monoMs: number): void {
    this.orders.add(name);
    this.isWanting = true;
    this.writeMonoMs = Math.min(this.writeMonoMs, monoMs);
    this.hurry(monoMs);
  }

  /** An order of this node waits for the log; `place`: where its entry is already. */
  awaitOrder(name: string, place: number | undefined, monoMs: number): void {
    if (this.awaited.size >= LIMITS.loggedOrders && !this.awaited.has(name)) {
      this.orders.leaveOut();
      return;
    }
    this.awaited.set(name, place);
    if (place === undefined) {
      this.lacksOrder(name, monoMs);
      this.askMonoMs = Math.min(this.askMonoMs, monoMs + LIMITS.logPauseMs);
    }
    this.hurry(monoMs);
  }

  /** Says once that there was no room for some orders, when there is much of it again. */
  takeLeftOutOrders(): boolean {
    const most = Math.max(this.awaited.size, this.orders.size);
    return 2 * most <= LIMITS.loggedOrders && this.orders.takeIncomplete();
  }

  /** How soon others are asked again what they have: somebody else may write. */
  get askPauseMs(): number {
    const { intervalMs } = this.policy;
    const isAwaited = [...this.awaited.values()].includes(undefined);
    return isAwaited ? Math.min(intervalMs, LIMITS.logRetryMs) : intervalMs;
  }

  /** How much the log may lack, as far as this node remembers. */
  get lacking(): number {
    return this.backlog.size + this.orders.size;
  }

  /** How many entries the log has here, once it has begun. */
  get size(): number {
    return this.slot!.votes.place;
  }

  /** A batch was appended at this place. */
  grown(place: number, entries: readonly LoggedEntry[], monoMs: number): void {
    entries.forEach(({ serial }, at) => {
      this.backlog.remove(serial);
      this.orders.remove(serial);
      if (this.awaited.has(serial)) this.awaited.set(serial, place + at);
    });
    const isMore = this.backlog.size >= FORMAT.tileWidth || this.orders.size > 0;
    this.writeMonoMs = monoMs + (isMore ? LIMITS.logPauseMs : this.policy.intervalMs);
    this.isWanting = true;
    if (this.size < this.heardSize) this.askMonoMs = monoMs;
    this.hurry(monoMs);
  }

  /** Somebody else has written in this epoch, or a later one. */
  outvoted(epoch: number, monoMs: number): void {
    this.epoch = Math.max(this.epoch, epoch) + 1;
    this.writeMonoMs = monoMs + LIMITS.logRetryMs;
    this.hurry(this.writeMonoMs);
  }

  /** Something is due at this moment at the latest. */
  hurry(monoMs: number): void {
    this.#nextMonoMs = Math.min(this.#nextMonoMs, monoMs);
  }
}
