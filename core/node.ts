// One node: the state, the door, and nothing else. `step(now, input)` runs the handler of an input
// against a transaction, commits what it wrote, and returns what is to be done, in order. An input
// that lacks a cold record is parked until the record arrives and then run again from the start;
// an input that waits for a record to change is run again when it does.
// Invariant: state changes only in commit, and every change is in a persist effect before the
// answer that shows it. Never here: what any input means (handlers), IO of any kind.

import type { Held } from './acme/held.ts';
import { backgroundChores, START_CHORES, SWEEP_CHORES, WATCH_CHORES } from './acme/jobs.ts';
import { asksForRecords } from './acme/routes.ts';
import { lags } from './cluster/commands.ts';
import type { ClientRequest } from './cluster/forwarding.ts';
import type { Effect, HandedBack } from './contract/effect.ts';
import type { Input, JobInput } from './contract/input.ts';
import { LIMITS } from './contract/limits.ts';
import { follow, HLC_ZERO, type HlcState, nextTimestamp } from './crdt/hlc.ts';
import { changedMetadata } from './crdt/metadata.ts';
import { Recent } from './crdt/recent.ts';
import { isLocal, NO_EVENT, type Record } from './crdt/record.ts';
import {
  type Change,
  type ReplicaState,
  reincarnate,
  storedVector,
  write,
} from './crdt/replica.ts';
import { beginScrub } from './crdt/scrub.ts';
import { derive } from './derived.ts';
import type { Gauges } from './gauges.ts';
import { ExpiryClock } from './gossip/expiry-clock.ts';
import { Gossip, type GossipOptions } from './gossip/gossip.ts';
import { nextIncarnation } from './gossip/incarnation.ts';
import { handle, type Result } from './handle.ts';
import { cacheAtStart, configured, type HeldOptions, heldAtStart } from './held-at-start.ts';
import { noticeLoss } from './issuance-log/module.ts';
import { stoppedLog } from './issuance-log/status.ts';
import type { Now } from './lib/time.ts';
import { tagOf } from './object/creator.ts';
import { HAD_OPERATOR } from './operators/tokenless.ts';
import type { Cache } from './runtime/cache.ts';
import { Loads } from './runtime/loads.ts';
import { forgetRows, freshMemory, Miss, NeedsBarrier, Transaction } from './runtime/transaction.ts';
import { type Task, WaitingRoom } from './runtime/waiting-room.ts';
import { busyResponse } from './web/answer.ts';

export interface NodeOptions extends HeldOptions {
  /** What was durable of the replica: its origin, how far its events go, what it has seen. */
  readonly replica: ReplicaState;
  /** Absent: this node works alone. */
  readonly gossip?: GossipOptions;
}

export class Node {
  readonly #options: NodeOptions;
  readonly #cache: Cache;
  readonly #recent: Recent | undefined;
  /** What it holds besides records; replaced when another policy is put in force. */
  #held: Held;
  #clock: HlcState = HLC_ZERO;
  #replica: ReplicaState;
  readonly #cluster: Gossip | undefined;
  readonly #loads: Loads;
  readonly #waiting = new WaitingRoom();
  readonly #startChores: readonly JobInput['job'][];
  #startChoresLeft: number;
  readonly #background: readonly JobInput['job'][];
  #wasReady = false;
  #sweepAtMonoMs = 0;
  #sweepClock: ExpiryClock | undefined;
  #wakeAtMonoMs = Number.POSITIVE_INFINITY;
  #now: Now = { wallMs: 0, monoMs: 0 };
  #effects: Effect[] = [];
  #runnable: Task[] = [];

  constructor(options: NodeOptions) {
    this.#options = options;
    this.#replica = options.replica;
    const { gossip, node, nonces, primitives } = options;
    this.#cluster = gossip && new Gossip(gossip, node, nonces.boot, primitives.sha256);
    this.#startChores = gossip ? [...START_CHORES, 'members'] : START_CHORES;
    this.#startChoresLeft = this.#startChores.length;
    const cacheRecords = options.limits?.cacheRecords ?? LIMITS.cacheRecords;
    const isNew = storedVector(options.replica).size === 0;
    this.#background = backgroundChores(isNew || gossip !== undefined);
    this.#cache = cacheAtStart(cacheRecords, isNew, gossip === undefined);
    const recentRecords = Math.ceil(cacheRecords / LIMITS.cachePerRecent);
    this.#recent = gossip && new Recent(recentRecords, storedVector(options.replica));
    this.#loads = new Loads(this.#cache);
    this.#held = heldAtStart(options, this.#cluster);
  }

  /** True once what was under way at the last stop has been taken up again. */
  get ready(): boolean {
    return this.unready === undefined;
  }

  /** Why it does not serve; undefined when it does. */
  get unready(): string | undefined {
    if (this.#cluster?.membership.isRemoved) return 'this node was removed from its cluster';
    if (this.#startChoresLeft > 0) return 'starting';
    return this.#knowsEnough() ? undefined : this.#cluster?.waitsFor;
  }

  get gauges(): Gauges {
    const parked = this.#loads.size + this.#waiting.size;
    const leases = this.#cluster?.leases.size ?? 0;
    const late = this.#cluster ? lags(this.#cluster, this.#replica) : new Map();
    const logStopped = stoppedLog(this.#held.keeper, this.unready);
    const position = this.#replica.seq;
    return { cached: this.#cache.size, parked, position, leases, lags: late, logStopped };
  }

  /** The one door. Effects are to be carried out in order. */
  step(now: Now, input: Input): readonly Effect[] {
    this.#now = now;
    this.#effects = [];
    this.#accept(input);
    do {
      for (let job = this.#runnable.shift(); job !== undefined; job = this.#runnable.shift()) {
        this.#run(job);
      }
      if (this.#cluster !== undefined) this.#effects.push(...this.#cluster.takeNews());
      this.#catchUp();
      this.#noticeReady();
    } while (this.#runnable.length > 0);
    this.#planWake();
    return this.#effects;
  }

  #accept(input: Input): void {
    switch (input.kind) {
      case 'boot':
        if (this.#cluster !== undefined) this.#takeIncarnation();
        this.#startAll(this.#startChores, this.#now.wallMs);
        this.#startAll(this.#background, this.#now.wallMs);
        this.#sweepClock = new ExpiryClock(LIMITS.sweepCautionMs, this.#now.monoMs);
        this.#sweepAtMonoMs = this.#now.monoMs + LIMITS.sweepIntervalMs;
        return;
      case 'loaded':
        this.#runnable.push(...this.#loads.end(input.load, input.loaded));
        return;
      case 'abandon':
        this.#waiting.abandon(input.request);
        this.#loads.abandon(input.request);
        return;
      case 'configure':
        this.#held = configured(this.#held, input.policy, this.#options.node);
        if (input.peers !== undefined) this.#cluster?.membership.configure(input.peers);
        this.#publish();
        return;
      case 'unreachable':
        this.#cluster?.failed(input.peer, this.#now.monoMs);
        this.#start(input);
        return;
      case 'handshake-failed':
        this.#cluster?.membership.missed(input.url, input.reason, this.#now.monoMs);
        return;
      case 'tick':
        this.#tick();
        return;
      case 'request':
        this.#cluster?.served(this.#now.wallMs);
        if (input.via !== undefined) this.#cluster?.heard(input.via.from, this.#now.monoMs);
        if (this.#mayServe(input)) this.#start(input);
        else this.#turnAway(input, `this node is not ready: ${this.unready}`, 'not taken');
        return;
      case 'relayed':
      case 'unrelayed':
      case 'redeemed':
      case 'unredeemed':
        this.#cluster!.errands--;
        this.#waiting.tell(input);
        this.#start(input);
        return;
      default:
        if ('from' in input) this.#cluster?.heard(input.from, this.#now.monoMs);
        this.#start(input);
    }
  }

  #knowsEnough(): boolean {
    return this.#cluster?.knowsEnough(this.#replica, this.#now.monoMs) ?? true;
  }

  #noticeReady(): void {
    if (this.#wasReady || !this.ready) return;
    this.#wasReady = true;
    this.#startAll(['ready'], this.#now.wallMs);
    // Not earlier: after a restore, only its peers know which EAB keys this node used to list.
    this.#publish();
  }

  /** A node that does not know enough writes nothing; and what it is asked for it may not know. */
  #mayServe({ web }: ClientRequest): boolean {
    if (this.#cluster?.membership.isRemoved) return false;
    return this.#knowsEnough() || !asksForRecords(web);
  }

  #start(input: Input): void {
    this.#runnable.push({ input, memory: freshMemory(input, this.#now), loads: 0, missed: [] });
  }

  #run(job: Task): void {
    const { unready } = this;
    const tx = new Transaction(
      {
        now: this.#now,
        primitives: this.#options.primitives,
        cache: this.#cache,
        recent: this.#recent,
        replica: this.#replica,
        isSingleNode: this.#cluster === undefined,
        isReady: unready === undefined,
        tag: this.#cluster === undefined ? '' : tagOf(this.#options.node),
        nextStamp: () => this.#nextStamp(),
      },
      job.memory,
    );
    let result: Result;
    try {
      result = handle(tx, this.#held, this.#cluster, job.input, unready);
    } catch (error) {
      this.#park(job, error);
      return;
    }
    if (result.response?.problem === undefined) this.#commit(tx);
    this.#finish(job, result);
  }

  #finish(job: Task, { response, wait, next, peer }: Result): void {
    if (response !== undefined && 'request' in job.input) {
      this.#effects.push({ kind: 'respond', request: job.input.request, response });
    }
    if (wait !== undefined && !this.#refuseWhenFull(job)) {
      this.#waiting.enter(job, wait.key, this.#now.monoMs + wait.ms);
    }
    const then = peer && this.#cluster?.followUp(peer, this.#now.monoMs);
    if (then !== undefined) this.#start(then);
    if (next !== undefined) this.#start(next);
    else if (job.input.kind === 'job' && this.#startChores.includes(job.input.job)) {
      this.#startChoresLeft--;
    }
  }

  /** The only place where records and the replica change. */
  #commit(tx: Transaction): void {
    const changes: Change[] = [];
    const local: Record[] = [];
    for (const draft of tx.drafts.values()) {
      if (isLocal(draft)) local.push({ ...draft, dot: NO_EVENT });
      else changes.push({ before: this.#cache.get(draft) ?? undefined, ...draft });
    }
    const { hash } = this.#cluster ?? {};
    const { keeper } = this.#held;
    const { state, put, remove } = tx.outcome ?? write(this.#replica, hash, changes);
    if (put.some(({ kind }) => kind === 'operator')) local.push(HAD_OPERATOR);
    // Many at once are a fetch: what is warm is wanted more.
    const keep = put.length > LIMITS.bulkRecords ? 'pass' : 'write';
    const { rules, mail } = this.#held.policy;
    const counts = rules !== undefined || mail !== undefined;
    // A merge has looked up each record, so a new one is known to be absent. Replication also
    // rewrites records that it read by range, which are not cached but are not new either.
    const isNew = (record: Record): boolean =>
      tx.outcome === undefined ? !this.#cache.get(record) : this.#cache.get(record) === null;
    // Decided before anything is written, which can evict these entries from a small cache.
    const fresh = new Set(counts ? put.filter(isNew) : []);
    for (const record of put) {
      this.#cache[keep](record);
      this.#recent?.[keep](record);
      if (record.kind === 'node') this.#observeNode(record);
      this.#cluster?.leases.observe(record, this.#now.monoMs);
      derive(this.#held, record, keep, fresh.has(record), this.#now);
    }
    const forget = [...remove.map(({ kind, id }) => ({ kind, id })), ...tx.forgotten];
    for (const key of forget) {
      this.#cache.remove(key);
      this.#recent?.remove(key);
      this.#cluster?.leases.forget(key);
    }
    if (tx.outcome !== undefined) this.#followStamps(put);
    for (const record of local)
      this.#cache[local.length > LIMITS.fewRecords ? 'pass' : 'write'](record);
    const facts = changedMetadata(this.#replica, state);
    this.#replica = state;
    if (put.length + forget.length + facts.size + local.length > 0) {
      const own = local.length > 0 && { local, sidecar: tx.sidecar };
      this.#effects.push({ kind: 'persist', records: put, forget, metadata: facts, ...own });
    }
    if (tx.outcome !== undefined && keeper !== undefined) noticeLoss(keeper, facts);
    if (this.#isNews(tx, put)) this.#cluster?.rounds.hurry(this.#now.monoMs);
    this.#effects.push(...tx.effects);
    for (const key of put) this.#runnable.push(...this.#waiting.leave(key));
    for (const key of tx.notified) this.#runnable.push(...this.#waiting.leave(key));
  }

  /** Whether peers should hear of it soon. What came from a peer, it tells all others itself. */
  #isNews(tx: Transaction, put: readonly Record[]): boolean {
    const relays = this.#cluster !== undefined && this.#cluster.fanOut > 0;
    if (tx.outcome === undefined || relays) return put.length > 0;
    return put.some(({ dot }) => dot.origin === this.#replica.origin);
  }

  #observeNode(record: Record): void {
    const { membership } = this.#cluster ?? {};
    membership?.observe(record);
    if (membership?.takeMisrepresentation()) this.#startAll(['announce'], this.#now.wallMs);
  }

  #tick(): void {
    this.#wakeAtMonoMs = Number.POSITIVE_INFINITY;
    for (const job of this.#waiting.expire(this.#now.monoMs)) {
      job.memory.waited = true;
      this.#runnable.push(job);
    }
    const due = this.#cluster?.due(this.#now, this.#replica, this.#options.primitives.sha256);
    for (const input of due?.inputs ?? []) this.#start(input);
    if (this.#held.keeper?.log.takeDue(this.#now.monoMs)) this.#startAll(['log'], this.#now.wallMs);
    this.#effects.push(...(due?.effects ?? []));
    if (this.#now.monoMs < this.#sweepAtMonoMs) return;
    this.#sweepAtMonoMs = this.#now.monoMs + LIMITS.sweepIntervalMs;
    this.#sweep();
    if (this.#cluster?.leases.takeIncomplete()) this.#startAll(WATCH_CHORES, this.#now.wallMs);
  }

  /** Starts to remove what has expired, by all clocks of the cluster. */
  #sweep(): void {
    const ownMs = this.#sweepClock?.read(this.#now);
    if (ownMs === undefined) return;
    this.#replica = { ...this.#replica, clockMs: Math.max(0, Math.floor(ownMs)) };
    const agreedMs = this.#cluster ? this.#cluster.agreedMs(ownMs, this.#now.monoMs) : ownMs;
    if (agreedMs !== undefined) this.#startAll(SWEEP_CHORES, agreedMs);
  }

  /** Makes known to the cluster what stands in this node's configuration. */
  #publish(): void {
    if (this.#cluster !== undefined) this.#startAll(['external-accounts'], this.#now.wallMs);
  }

  #startAll(chores: readonly JobInput['job'][], nowMs: number): void {
    for (const chore of chores) this.#start({ kind: 'job', job: chore, nowMs, afterId: '' });
  }

  /**
   * In a cluster every process numbers its events under a name of its own: whether the database is
   * the newest, or a backup, or a copy that runs elsewhere, nobody can tell before it writes.
   */
  #takeIncarnation(): void {
    const counted = beginScrub(this.#replica);
    const state = reincarnate(counted, nextIncarnation(counted, this.#options.node));
    const facts = changedMetadata(this.#replica, state);
    this.#replica = state;
    this.#effects.push({ kind: 'persist', records: [], forget: [], metadata: facts });
  }

  /** Begins and ends waves of asks, and wakes who waited for them. */
  #catchUp(): void {
    for (const call of this.#cluster?.dueNow(this.#now.monoMs) ?? []) this.#start(call);
    const ended = this.#cluster?.endWave(this.#now.monoMs);
    if (ended === undefined) return;
    const jobs = this.#waiting.leave(ended.key);
    for (const { memory } of jobs) memory.asked = ended.asked;
    this.#runnable.push(...jobs);
  }

  /** A handler was stopped: its job waits for records, or for what other members have. */
  #park(job: Task, reason: unknown): void {
    if (!(reason instanceof Miss || reason instanceof NeedsBarrier)) throw reason;
    if (this.#refuseWhenFull(job)) return;
    if (reason instanceof Miss) {
      this.#effects.push(this.#loads.begin(job, reason, this.#replica));
      return;
    }
    job.memory.asked = 'in part';
    forgetRows(job.memory);
    this.#effects.push({ kind: 'mark', name: `the cluster was asked before ${reason.before}` });
    const untilMonoMs = this.#now.monoMs + 2 * LIMITS.barrierMs;
    this.#waiting.enter(job, this.#cluster!.catchUp.enter(), untilMonoMs);
  }

  /** Asks for the next tick, when it has to come sooner than the one asked for before. */
  #planWake(): void {
    const checkInMs = this.#waiting.size > 0 ? LIMITS.waitCheckMs : Number.POSITIVE_INFINITY;
    const dueMonoMs = this.#cluster?.nextMonoMs ?? Number.POSITIVE_INFINITY;
    const logMonoMs = this.#held.keeper?.log.nextMonoMs ?? Number.POSITIVE_INFINITY;
    const wishes = [this.#now.monoMs + checkInMs, dueMonoMs, this.#sweepAtMonoMs, logMonoMs];
    const monoMs = Math.min(...wishes);
    if (monoMs >= this.#wakeAtMonoMs) return;
    this.#wakeAtMonoMs = monoMs;
    this.#effects.push({ kind: 'wake', monoMs });
  }

  /** Turns a request away when too many wait already; never work the node owes itself. */
  #refuseWhenFull({ input }: Task): boolean {
    const parked = this.#loads.size + this.#waiting.size;
    const most = this.#options.limits?.parkedInputs ?? LIMITS.parkedInputs;
    if (input.kind !== 'request' || parked < most) return false;
    this.#turnAway(input, 'the server is too busy; try again');
    return true;
  }

  /** Answers 503 to a request. */
  #turnAway({ request, web }: ClientRequest, why: string, handedBack?: HandedBack): void {
    const isPost = web.method === 'POST';
    const nonce = isPost ? this.#held.nonces.issue(this.#now.monoMs, this.#replica.seq) : undefined;
    const busy = busyResponse(this.#held.policy, nonce, why);
    const response = handedBack === undefined ? busy : { ...busy, handedBack };
    this.#effects.push({ kind: 'respond', request, response });
  }

  /** The clock follows the stamps of others: a write here is later than what it has seen. */
  #followStamps(records: readonly Record[]): void {
    const { clockToleranceMs = LIMITS.clockToleranceMs } = this.#options.gossip ?? {};
    this.#clock = follow(this.#clock, records, this.#now.wallMs, clockToleranceMs);
  }

  #nextStamp(): string {
    const [stamp, clock] = nextTimestamp(this.#clock, this.#now.wallMs, this.#options.node);
    this.#clock = clock;
    return stamp;
  }
}
