// One process on a simulated machine: the product's host (core/runtime/host) with simulated ports.
// Invariant: once the process has ended, none of its timers or callbacks runs.

import { toResponse } from '../../core/admin/response.ts';
import type { LocalNode } from '../../core/channel/admission.ts';
import {
  type ClockVerdict,
  clockErrorOf,
  type OwnClock,
} from '../../core/gossip/clocks/peer-health.ts';
import type { NodeDescriptor } from '../../core/gossip/members/descriptor.ts';
import { acceptsAcme, clientService } from '../../core/gossip/readiness.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Changes } from '../../core/runtime/commit-log.ts';
import type { StartTimer } from '../../core/runtime/exchanges.ts';
import type { Boundary, StateMachine } from '../../core/runtime/executor.ts';
import { type Answered, Host } from '../../core/runtime/host/host.ts';
import type { HostPorts } from '../../core/runtime/host/ports.ts';
import type { Result } from '../../core/runtime/result.ts';
import { MS, type NodeClock } from '../lib/clock.ts';
import { Alarm } from './alarm.ts';
import type { ClusterSecret } from './cluster-secret.ts';
import { Connections } from './connections.ts';
import type { Environment } from './environment.ts';
import { type Message, overTheWire } from './message.ts';
import type { NodeKeys } from './node-keys.ts';
import { Peers } from './peers.ts';
import { type Hardware, Storage } from './storage.ts';
import { processOf } from './transport.ts';
import type { Command, Effect, Input, SimApp } from './types.ts';

/** The duration of one turn of the event loop. */
const TURN_US = 20;
export const CUT_OFF = 'a strict node that was cut off refused a connection';
export const WRONG_CLOCK = 'rejected a client because of a wrong clock';

/** What a process needs from its machine. */
export interface Platform extends Hardware {
  readonly boot: number;
  readonly clock: NodeClock;
  readonly descriptor: NodeDescriptor;
  readonly isReady: boolean;
  readonly isCutOff: boolean;
  readonly ownClock: OwnClock;
  readonly isDuplicate: boolean;
  restartIfDuplicate(): void;
  keys: NodeKeys;
  readonly secret: ClusterSecret;
  now(): Now;
  /** The machine may crash the process here. */
  reached(boundary: Boundary): void;
  /** The process has stopped itself, after an input of the kind `occasion`. */
  failed(error: unknown, input: Input | undefined): void;
}

/** What an application runs in a process besides the core. */
export interface Services {
  readonly effects: HostPorts<SimApp>['effects'];
  /** True if performing this effect is no `visible` event. */
  isInternal?(effect: Effect): boolean;
  /** Whether the node cannot sign at the moment. */
  lacksSigner?(): boolean;
  /** Replaces the KEM key of the transport, on request or because a peer knows a later one. */
  readonly rotation?: {
    run?(answered: Answered<Result>): void;
    readonly renew: LocalNode['outdated'];
    abort?(): void;
  };
}

/** Checkers match an effect in a step with the same object when it becomes visible. */
const RESPONSES = new WeakMap<Effect, Effect>();

export class Process {
  readonly host: Host<SimApp, Command>;
  readonly alarm: Alarm;
  readonly storage: Storage;
  readonly #env: Environment;
  readonly #machine: Platform;
  readonly #connections: Connections;
  readonly #peers: Peers;
  readonly #services: Services;
  /** While the process is paused: the events that it handles when it resumes. */
  #missed: (() => void)[] | undefined;
  #lastInput: Input | undefined;
  #isWatchingStorage = false;
  #isWatchingClock = false;

  constructor(
    env: Environment,
    machine: Platform,
    node: StateMachine<Input, Effect>,
    startServices: (running: Process) => Services,
  ) {
    const { index, boot } = machine;
    const step = (now: Now, input: Input): readonly Effect[] => {
      this.#lastInput = input;
      let effects: readonly Effect[];
      try {
        effects = node.step(now, input);
      } catch (error) {
        // Report it at this event, before the host resets its connections.
        env.broken(index, input, error);
        throw error;
      }
      env.observe({
        kind: 'step',
        atUs: env.queue.nowUs,
        node: index,
        now,
        input,
        effects: effects.map(asSeen),
      });
      if (machine.isDuplicate) this.later(TURN_US, () => machine.restartIfDuplicate());
      this.#watchClock();
      return effects;
    };
    this.#env = env;
    this.#machine = machine;
    this.#services = startServices(this);
    this.host = new Host({ step }, this.#ports(env, machine));
    this.alarm = new Alarm(env.queue, machine.clock, this.whenAwake, () => {
      this.host.submit({ kind: 'tick' });
    });
    this.storage = new Storage(env, machine, {
      whenAwake: this.whenAwake,
      beforeQueuedRead: () => this.isPaused || machine.reached({ at: 'visible', next: 'load' }),
    });
    this.#connections = new Connections(env, index, boot, this.host);
    this.#peers = new Peers(env, {
      index,
      boot,
      process: processOf(index, boot),
      host: this.host,
      connections: this.#connections,
      startTimer: this.#startTimer,
      descriptor: () => machine.descriptor,
      secret: machine.secret,
      keys: () => machine.keys,
      isDuplicate: () => machine.isDuplicate,
      isReady: () => machine.isReady && this.#checkSigner() === undefined,
      ownClock: () => machine.ownClock,
      now: () => machine.now(),
      // Waits for a turn, so that a crash during the rotation does not interrupt the handshake.
      outdated: (later) => this.later(TURN_US, () => this.#services.rotation?.renew(later)),
    });
    this.watchStorage();
  }

  get isPaused(): boolean {
    return this.#missed !== undefined;
  }

  /** The changes that a crash would lose now, oldest first. */
  get unsynced(): readonly Changes[] {
    return [...this.storage.unsynced, ...this.host.executor.log.gathered];
  }

  pause(): void {
    this.#missed ??= [];
  }

  resume(): void {
    const missed = this.#missed ?? [];
    this.#missed = undefined;
    for (const action of missed) this.whenAwake(action);
  }

  /** Runs `action` now or when the process resumes, and never after it has ended. */
  readonly whenAwake = (action: () => void): void => {
    if (this.host.executor.isStopped) return;
    if (this.#missed === undefined) action();
    else this.#missed.push(action);
  };

  receive({ from, senderId, content }: Message): void {
    if (!('call' in content)) {
      this.#peers.receive(from, senderId!, overTheWire(content));
      this.#watchClock();
      return;
    }
    const { call } = content;
    const respond = this.#connections.responder(from, call);
    const report: Answered<Result> = (result) => respond(result && toResponse(result));
    if (content.kind === 'request' && this.#refusesConnection())
      this.#connections.refuse(from, call);
    else if (this.host.isStalled && content.kind !== 'hangup') respond(undefined);
    else if (content.kind === 'request' && this.#rejectsClient()) respond(undefined);
    else if (content.kind === 'request') this.#connections.accept(content.web, respond, { call });
    else if (content.kind === 'command') this.host.command(content.command, report, content.by);
    else if (content.kind === 'rotate') this.#services.rotation?.run?.(report);
    else if (content.kind === 'hangup') this.#connections.hangUp(call);
  }

  /** The server always checks its storage. Here that would only slow down runs over days. */
  watchStorage(): void {
    if (this.#isWatchingStorage || !(this.#machine.diskHangs || this.host.isStalled)) return;
    this.#isWatchingStorage = true;
    this.#startTimer(LIMITS.storageCheckMs, () => {
      this.#isWatchingStorage = false;
      this.host.checkStorage();
      this.watchStorage();
    });
  }

  /** All volatile state is lost, and open connections are reset. */
  end(): void {
    this.host.executor.halt();
    this.host.stop();
    this.alarm.cancel();
    this.storage.close();
    this.#peers.calls.stop();
    this.#services.rotation?.abort?.();
  }

  get distrustsClock(): boolean {
    return clockErrorOf(this.#clockVerdict) !== undefined;
  }

  get #clockVerdict(): ClockVerdict | undefined {
    if (this.#env.options.clockCheck === 0) return undefined;
    return this.#peers.clocks.verdict(this.#machine.now());
  }

  /** Like the server's periodic check, but only during a doubt, and no more often than rounds. */
  #watchClock(): void {
    if (this.#isWatchingClock || this.#clockVerdict === undefined) return;
    this.#isWatchingClock = true;
    this.#startTimer(Math.max(LIMITS.storageCheckMs, this.#env.options.gossipIntervalMs), () => {
      this.#isWatchingClock = false;
      this.#probePeers();
      this.#watchClock();
    });
  }

  #probePeers(): void {
    const input = this.#peers.clocks.takeProbe(this.#machine.now());
    if (input !== undefined) this.host.submit(input);
  }

  get skewedPeers(): readonly string[] {
    return this.#peers.clocks.skewedPeers(this.#machine.now());
  }

  get #listensOnlyWhenReady(): boolean {
    return this.#env.options.listenOnlyWhenReady === 1;
  }

  /** Why the node cannot sign. The server checks periodically; here it is only when that matters. */
  #checkSigner(): string | undefined {
    const isLost = this.#listensOnlyWhenReady && this.#services.lacksSigner?.() === true;
    this.#peers.clocks.noteSigner(!isLost, this.#machine.now().monoMs);
    return isLost ? 'no signer' : undefined;
  }

  /** Every request comes in on a new connection to the ACME port. */
  #refusesConnection(): boolean {
    if (!this.#listensOnlyWhenReady) return false;
    const machine = this.#machine;
    const signerError = this.#checkSigner();
    if (signerError !== undefined) this.later(TURN_US, () => this.#probePeers());
    const host = {
      outage: this.host.isStalled ? 'stalled' : undefined,
      isStopping: false,
      clock: this.#clockVerdict,
      signerError: () => signerError,
    };
    const canPeerIssue = this.#peers.clocks.canPeerIssue(machine.now().monoMs);
    const alternatives = { canPeerIssue, isCutOff: machine.isCutOff, hasCrlPort: true };
    const service = clientService(host, machine.isReady ? undefined : 'not ready', alternatives);
    if (service === 'cut off') this.#env.mark(CUT_OFF, machine.index);
    if (service === 'none')
      this.#env.mark('a node that was not ready refused a connection', machine.index);
    if (service === 'crls')
      this.#env.mark('a node without its signer refused a connection', machine.index);
    return !acceptsAcme(service);
  }

  #rejectsClient(): boolean {
    if (!this.distrustsClock) return false;
    const { queue } = this.#env;
    const node = this.#machine.index;
    this.#env.observe({ kind: 'note', atUs: queue.nowUs, node, client: -1, text: WRONG_CLOCK });
    this.#probePeers();
    return true;
  }

  #ports(env: Environment, machine: Platform): HostPorts<SimApp> {
    const { index } = machine;
    return {
      now: () => machine.now(),
      soon: (action) => this.later(TURN_US, action),
      startTimer: this.#startTimer,
      wake: (monoMs) => this.alarm.set(monoMs),
      commit: (changes, committed, failed) => this.storage.commit(changes, committed, failed),
      writeSidecar: (text, written) => this.storage.writeVoteFile(text, written),
      read: (load, done) => this.storage.read(load, done),
      probeStorage: (done) => this.storage.probe(done),
      stalled: () => env.mark('storage missed its deadline', index),
      recovered: () => env.mark('stalled storage recovered', index),
      effects: this.#services.effects,
      sidecarFailed: (error) => {
        throw error;
      },
      call: (call, done) => this.#peers.calls.call(call, done),
      members: (effect) => this.#peers.members(effect),
      report: (effect) => effect.kind === 'mark' && env.mark(effect.name, index),
      fail: (error) => machine.failed(error, this.#lastInput),
      probe: {
        boundary: (boundary) => machine.reached(boundary),
        performing: (effect) => {
          if (INTERNAL.has(effect.kind) || this.#services.isInternal?.(effect)) return;
          env.observe({
            kind: 'visible',
            atUs: env.queue.nowUs,
            node: index,
            effect: asSeen(effect),
          });
        },
      },
    };
  }

  readonly #startTimer: StartTimer = (delayMs, action) => this.later(delayMs * MS, action);

  /** Runs `action` in this process after a delay. Returns a function that cancels it. */
  later(delayUs: number, action: () => void): () => void {
    const { queue } = this.#env;
    const timer = queue.add(queue.nowUs + delayUs, () => this.whenAwake(action));
    return () => timer.cancel();
  }
}

/** Performing these is no `visible` event. Storage reports loads when it serves them. */
const INTERNAL: ReadonlySet<Effect['kind']> = new Set(['load', 'wake', 'mark'] as const);

/** Checkers judge the result of a command as the operator sees it: as an admin API response. */
function asSeen(effect: Effect): Effect {
  if (effect.kind !== 'result') return effect;
  let seen = RESPONSES.get(effect);
  if (seen === undefined) {
    const { result, ...answer } = effect;
    seen = { ...answer, kind: 'respond', response: toResponse(result) };
    RESPONSES.set(effect, seen);
  }
  return seen;
}
