// One simulated machine: its clocks, its disk and the process that runs on it. The process can
// crash between events or at any boundary of the executor (core/runtime/executor.ts).
// Invariant: only the disk, the sidecar file and the journal survive a process.

import type { Draft } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { OwnClock } from '../../core/gossip/clocks/peer-health.ts';
import type { NodeDescriptor } from '../../core/gossip/members/descriptor.ts';
import { PROTOCOL } from '../../core/gossip/versions/protocol.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Now } from '../../core/lib/time.ts';
import { ownClock } from '../../core/runtime/clock-guard.ts';
import type { Boundary } from '../../core/runtime/executor.ts';
import { EPOCH_MS, MS, type NodeClock } from '../lib/clock.ts';
import type { Limits } from '../plan/limits.ts';
import type { Options } from '../plan/options.ts';
import type { CrashDecision, HostChange, PeerList, ReloadDecision } from '../plan/plan.ts';
import type { PollLies } from './byzantine-messages.ts';
import { ClusterSecret } from './cluster-secret.ts';
import { Disk, ESTABLISHED } from './disk.ts';
import type { Environment, SimNode } from './environment.ts';
import { type Journal, REPLAY_STEPS, type ReplaySteps, replayInto } from './journal.ts';
import { JournalHost, type Move } from './journal-host.ts';
import { type Message, refusalOf } from './message.ts';
import { keysAtStart, type NodeKeys } from './node-keys.ts';
import type { Changes, CrashPoint, DiskExchange } from './observation.ts';
import { machineAt, peersOf, roleOf } from './peer-urls.ts';
import { replicaAtStart } from './replica.ts';
import type { Services } from './shell.ts';
import { type Platform, Process } from './shell.ts';
import { DISK_FAILURE } from './storage.ts';
import type { Opener } from './triggers.ts';
import type { Cryptography, Input, Policy } from './types.ts';
import type { NodeView } from './world.ts';

/** A crash that waits for its boundary. */
export type ArmedCrash = Required<Pick<CrashDecision, 'boundary' | 'unsynced' | 'downUs'>> & {
  readonly cause: string | undefined;
};

type Death =
  | { readonly kind: 'crash'; readonly point: CrashPoint; readonly cause: string | undefined }
  | { readonly kind: 'stop'; readonly reason: string };

/** The parts that a mutant may replace. */
export interface Build {
  /** Creates a node from the contents of the machine's disk. */
  createNode(machine: Machine, env: Environment): SimNode;
  readonly replaySteps?: ReplaySteps;
}

/** What the engine needs to know about the software on its nodes, such as sim/akamu/application.ts. */
export interface Application {
  readonly schema: Schema;
  /** The limits that a seed may vary, besides those of the runtime. */
  readonly limits: readonly Limits[];
  /** How Byzantine nodes alter polls and their answers. */
  readonly pollLies?: PollLies;
  /** The windows that decisions can wait for, by name. */
  readonly windows: { readonly [name: string]: { readonly opens: Opener } };
  /** Fake cryptography, for runs that do not ask for the real one. */
  crypto(): Cryptography;
  /** The build without defects. */
  readonly build: Build;
  /** Called as a process starts, before its host and storage exist. */
  services(running: Process, machine: Machine, env: Environment): Services;
  /** Fills disks before the first node starts. */
  prepare?(machines: readonly Machine[], env: Environment): void;
  /** The writes of an operator who tries out withdrawals on a restored backup. */
  rehearse?(backup: Disk, nowMs: number): readonly Draft[];

  /** The settings with which a node first starts. */
  policyOf(index: number, options: Options): Policy;
  /** The settings as the machine applies them now. */
  inEffect?(policy: Policy, machine: Machine, options: Options): Policy;
  /** Passes the text of the sidecar file to the core, on start and reload. */
  withSidecar?(policy: Policy, text: string | undefined): Policy;
  /** The machine's settings after a planned reload. */
  reloaded(machine: Machine, changes: ReloadDecision['policy'], options: Options): Policy;
  /** Faults have stopped: reloads settings that let all work finish. */
  heal(machine: Machine, options: Options): void;
}

interface MachineEnvironment extends Environment {
  readonly application: Application;
  readonly build: Build;
}

export class Machine implements NodeView, Platform {
  readonly index: number;
  readonly clock: NodeClock;
  /** The node ID that its process runs under. */
  id: string;
  /** The ID that it has unless it is a clone. */
  ownId: string;
  readonly formerIds = new Set<string>();
  /** The protocol of the release that is installed. */
  protocol: number = PROTOCOL;
  policy: Policy;
  peerList: PeerList = 'all';
  startedEmpty = true;
  disk: Disk;
  sidecar: string | undefined;
  journal: Journal | undefined;
  /** The KEM keys of the running process, or of the last one. */
  keys!: NodeKeys;
  readonly secret: ClusterSecret = new ClusterSecret();
  /** How many processes have started. */
  boot = 0;
  /** The running node, for its gauges. */
  node: SimNode | undefined;
  /** Multiplies the duration of commits and reads. */
  slowdown = 1;
  /** The next commit fails. */
  diskFails = false;
  /** No disk operation finishes. */
  diskHangs = false;
  /** The machine has joined the cluster and has not been retired. */
  mayRun = true;
  /** It is lost permanently, with its disk. */
  isDestroyed = false;
  /** Runs when the process dies next. */
  onDeath: (() => void) | undefined;
  readonly #env: MachineEnvironment;
  readonly #host: JournalHost;
  #move: Move | undefined;
  #running: Process | undefined;
  #armed: ArmedCrash | undefined;
  #boundariesLeft = 0;

  constructor(env: MachineEnvironment, index: number, clock: NodeClock, policy: Policy) {
    this.#env = env;
    this.index = index;
    this.disk = new Disk(env.schema);
    this.#host = new JournalHost(env.schema);
    this.clock = clock;
    this.policy = policy;
    this.id = env.nodeName(index);
    this.ownId = this.id;
  }

  get isUp(): boolean {
    return this.#running !== undefined;
  }

  get isPaused(): boolean {
    return this.#running?.isPaused === true;
  }

  get isReady(): boolean {
    return this.node?.ready === true && !this.isStalled;
  }

  get isCutOff(): boolean {
    return this.node?.context.gossip?.acknowledgements.isCutOff === true;
  }

  get ownClock(): OwnClock {
    return this.node ? ownClock(this.node.context) : 'steady';
  }

  get isDuplicate(): boolean {
    return this.node?.isDuplicate === true;
  }

  get isStalled(): boolean {
    return this.#running?.host.isStalled === true;
  }

  get isClean(): boolean {
    return (
      this.#running?.host.executor.log.isClean() === true && !this.#running.storage.hasQueuedRead
    );
  }

  get skewedPeers(): readonly string[] {
    return this.#running?.skewedPeers ?? [];
  }

  get distrustsClock(): boolean {
    return this.#running?.distrustsClock === true;
  }

  get parked(): number {
    return this.node?.sizes.parked ?? 0;
  }

  get descriptor(): NodeDescriptor {
    const url = `http://${this.#env.nodeName(this.index)}`;
    const { present: kem, madeMs } = this.keys;
    return { node: this.id, url, kem, certificate: 'Y2VydA', madeMs };
  }

  now(): Now {
    return this.clock.now(this.#env.queue.nowUs);
  }

  /** Starts a process from the contents of the disk. */
  start(): void {
    assert(!this.isUp, 'a machine must not start a second process');
    const boot = ++this.boot;
    const { id, disk, index, protocol } = this;
    this.keys = keysAtStart(disk, this.keys);
    this.secret.inUse = this.secret.saved;
    this.peerList = 'all';
    this.startedEmpty = !disk.metadata.has(ESTABLISHED);
    this.journal = this.#openJournal();
    this.policy = this.inEffect(this.policy);
    const atUs = this.#env.queue.nowUs;
    this.#env.observe({ kind: 'start', atUs, node: index, boot, id, disk, protocol });
    this.node = this.#env.build.createNode(this, this.#env);
    this.#running = new Process(this.#env, this, this.node, (running) => {
      return this.#env.application.services(running, this, this.#env);
    });
    this.#running.host.submit({ kind: 'boot' });
  }

  crash(cause: string | undefined = this.#armed?.cause): void {
    if (this.isUp) this.#die({ kind: 'crash', point: { at: 'idle' }, cause });
  }

  /** Crashes the process at the nth boundary from now. */
  armCrash(crash: ArmedCrash | undefined): void {
    this.#armed = crash;
    this.#boundariesLeft = crash?.boundary ?? 0;
  }

  pause(): void {
    this.#running?.pause();
  }

  resume(): void {
    this.#running?.resume();
    this.clockTurned();
  }

  hangDisk(): void {
    this.diskHangs = true;
    this.#running?.watchStorage();
  }

  releaseDisk(): void {
    this.diskHangs = false;
    this.#running?.storage.release();
  }

  /** The clocks were changed, so the alarm may be due sooner or later. */
  clockTurned(): void {
    this.#running?.alarm.plan();
  }

  /** Takes effect at the next start. A rehearsal restores the disk as it is now. */
  changeHost(change: HostChange): void {
    const withdrawn = this.#env.application.rehearse?.(this.disk, this.#trueMs) ?? [];
    this.#move = { change, backup: Disk.of(this.disk.image()), withdrawn };
  }

  replaceDisk(disk: Disk, how: DiskExchange, ofUs: number): void {
    assert(!this.isUp, "a machine's process must be stopped before its disk is replaced");
    this.disk = disk;
    // A clone is a new host.
    if (how === 'cloned') this.#host.directory.clear();
    const atUs = this.#env.queue.nowUs;
    this.#env.observe({ kind: 'disk', atUs, node: this.index, how, disk, ofUs });
  }

  reload(given: Policy, peerList: PeerList = 'all'): void {
    const policy = this.inEffect(given);
    this.policy = policy;
    this.peerList = peerList;
    const all = peersOf(this.index, this.#env, true);
    const others = all.filter((url) => machineAt(url, this.#env) !== this.index);
    const peers = peerList === 'all' ? all : others.slice(0, 1);
    const running = this.#running;
    running?.whenAwake(() => {
      const read = this.#env.application.withSidecar?.(policy, this.sidecar) ?? policy;
      running.host.submit({ kind: 'configure', policy: read, peers });
    });
  }

  /** The operator restarts a node whose copy is gone, if its peers may be unable to confirm that. */
  restartIfDuplicate(): void {
    const env = this.#env;
    const { nodes, joins, rebuilds, secretsPerHour, permanentFault } = env.options;
    const all = Array.from({ length: nodes }, (_, index) => index);
    if (!this.isDuplicate || all.filter((index) => env.idOf(index) === this.id).length > 1) return;
    const mayLackPeers = joins + rebuilds + secretsPerHour + permanentFault > 0;
    if (mayLackPeers || all.some((index) => env.isRetired(index))) this.crash('restart');
  }

  receive(message: Message): void {
    const running = this.#running;
    running?.whenAwake(() => running.receive(message));
    const refusal = running === undefined && refusalOf(message.content);
    if (refusal) this.#env.network.send(this.index, message.from, refusal);
  }

  committed(changes: readonly Changes[]): void {
    this.journal?.append(changes, this.now().wallMs);
  }

  reached(point: Boundary): void {
    if (this.#armed === undefined) return;
    const isSafe = point.at === 'effect' && this.#running!.host.executor.log.isClean();
    if (this.#armed.unsynced && isSafe) return;
    if (this.#boundariesLeft-- <= 0) this.#die({ kind: 'crash', point, cause: this.#armed.cause });
  }

  /** A disk failure is a fault that the node must survive. Any other error is a bug. */
  failed(error: unknown, input: Input | undefined): void {
    if (error === DISK_FAILURE) {
      this.diskFails = false;
      this.#die({ kind: 'stop', reason: DISK_FAILURE.message });
    } else {
      this.#env.broken(this.index, input, error);
      this.#end();
    }
  }

  /** The settings as this machine would apply them now. */
  inEffect(policy: Policy): Policy {
    const { application, options } = this.#env;
    return application.inEffect?.(policy, this, options) ?? policy;
  }

  #openJournal(): Journal | undefined {
    const { disk, index: node } = this;
    const env = this.#env;
    const move = this.#move;
    this.#move = undefined;
    if (env.options.journal === 0) return undefined;
    const atUs = env.queue.nowUs;
    const steps = env.build.replaySteps ?? REPLAY_STEPS;
    const start = { role: roleOf(node, env), boot: `${node}-${this.boot}` };
    if (move && this.#host.move(move, disk, start))
      env.mark(`a node started on a ${move.change} host`, node);
    const journal = this.#host.open(disk, start);
    if (journal.toReplay.length > 0) {
      const replica = replicaAtStart(this, env);
      const stored = { ...replica, boot: `${replica.boot}-replay` };
      const changes = replayInto(disk, stored, journal.toReplay, this.now().wallMs, steps);
      if (changes.length > 0) env.observe({ kind: 'replayed', atUs, node, changes });
    }
    journal.catchUp(this.#trueMs);
    return journal;
  }

  get #trueMs(): number {
    return EPOCH_MS + Math.floor(this.#env.queue.nowUs / MS);
  }

  #die(how: Death): void {
    if (how.kind !== 'crash' || how.point.at !== 'durable') this.journal?.flush();
    const lost = this.#running!.unsynced;
    const downUs = this.#armed?.downUs ?? 0;
    this.#env.observe({ ...how, atUs: this.#env.queue.nowUs, node: this.index, lost });
    this.#end();
    this.#env.died(this.index, downUs);
    this.onDeath?.();
  }

  #end(): void {
    this.#running!.end();
    this.#running = undefined;
    this.node = undefined;
    this.journal = undefined;
    this.#armed = undefined;
  }
}
