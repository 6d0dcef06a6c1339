// A running simulation: owns virtual time, the machines, the network and the actors, and connects
// them. Everything happens through its event queue. See plan/plan.ts for plans, run.ts for the
// phases of a run and faults.ts for fault injection.

import { type KeyedHash, keyedHash } from '../core/crdt/digest.ts';
import type { Schema } from '../core/crdt/schema.ts';
import { assert } from '../core/lib/assert.ts';
import type { WebRequest } from '../core/lib/web.ts';
import { Ledger } from './check/ledger.ts';
import type { CrashSite } from './check/verdict.ts';
import { MS, NodeClock, SECOND } from './lib/clock.ts';
import { Draws, stream } from './lib/prng.ts';
import { Queue, type Timer } from './lib/queue.ts';
import { isByzantine, isJoiner } from './plan/members.ts';
import type { Options } from './plan/options.ts';
import { CLIENTS, clientEndpoint } from './plan/plan.ts';
import { crashInput } from './trace/failure.ts';
import type { Recorder } from './trace/recorder.ts';
import type { Allowance } from './world/allowances.ts';
import { ByzantineNodes } from './world/byzantine.ts';
import type { Environment } from './world/environment.ts';
import type { Application } from './world/machine.ts';
import { type Build, Machine } from './world/machine.ts';
import type { Content, Message } from './world/message.ts';
import { Network } from './world/network.ts';
import type { Observation, Phase, Reply } from './world/observation.ts';
import { Triggers } from './world/triggers.ts';
import type { Command, Cryptography, Input } from './world/types.ts';
import type { Actor, OpenRequest, World } from './world/world.ts';

const SKEW = stream('clock.skew');
const DRIFT = stream('clock.drift');
const UPTIME = stream('clock.uptime');
/** The delay before a supervisor restarts a process that exited. */
const RESTART_US: number = 2 * SECOND;

interface OpenCall {
  readonly client: number;
  readonly node: number;
  readonly replied: (reply: Reply) => void;
}

export class Simulation implements World, Environment {
  readonly options: Options;
  readonly seed: number;
  readonly draws: Draws;
  readonly queue: Queue = new Queue();
  readonly triggers: Triggers = new Triggers();
  readonly network: Network;
  readonly liars: ByzantineNodes;
  readonly build: Build;
  readonly application: Application;
  readonly schema: Schema;
  readonly crypto: Cryptography;
  readonly digestKey = [1, 2, 3, 4] as const;
  readonly hash: KeyedHash;
  readonly nodes: readonly Machine[];
  readonly ledger: Ledger;
  phase: Phase = 'safety';
  onObservation: ((observation: Observation) => void) | undefined;
  /** Set if the core threw. */
  failure:
    | {
        readonly node: number;
        readonly occasion: string;
        readonly error: unknown;
        readonly site: CrashSite;
      }
    | undefined;
  #actors: readonly Actor[] = [];
  readonly #recorder: Recorder;
  readonly #calls = new Map<number, OpenCall>();
  readonly #commands = new Map<number, (reply: Reply) => void>();
  /** The pending start of each machine. The latest request wins. */
  readonly #starts = new Map<number, Timer>();
  /** Nodes that were permanently removed from the cluster. */
  readonly #retired = new Set<number>();
  unlisted: ReadonlySet<number> = new Set();
  #lastCall = 0;

  constructor(
    seed: number,
    options: Options,
    recorder: Recorder,
    parts: Pick<Simulation, 'crypto' | 'build' | 'application'>,
  ) {
    this.seed = seed;
    this.options = options;
    this.draws = new Draws(seed);
    this.#recorder = recorder;
    this.ledger = new Ledger(this);
    this.crypto = parts.crypto;
    this.hash = keyedHash(this.digestKey, this.crypto.primitives.sha256);
    this.build = parts.build;
    this.application = parts.application;
    this.schema = parts.application.schema;
    this.liars = new ByzantineNodes(
      options,
      this.draws,
      (name, node) => this.mark(name, node),
      parts.application.pollLies,
    );
    this.network = new Network(this);
    this.nodes = Array.from({ length: options.nodes }, (_, index) => {
      return new Machine(
        this,
        index,
        this.#clockOf(index),
        this.application.policyOf(index, options),
      );
    });
    recorder.attach(this);
  }

  get nowUs(): number {
    return this.queue.nowUs;
  }

  get events(): number {
    return this.#recorder.events;
  }

  get cluster(): readonly Machine[] {
    return this.nodes.filter(({ index, mayRun }) => {
      return mayRun && !isByzantine(index, this.options) && !this.#retired.has(index);
    });
  }

  get actors(): readonly Actor[] {
    return this.#actors;
  }

  /** Starts the simulation. Called once, since the actors need the simulation to exist first. */
  begin(actors: readonly Actor[]): void {
    this.#actors = actors;
    this.application.prepare?.(this.nodes, this);
    this.enter('safety');
    for (const machine of this.nodes) {
      machine.mayRun = !isJoiner(machine.index, this.options);
      if (machine.mayRun) machine.start();
    }
  }

  enter(phase: Phase): void {
    this.phase = phase;
    this.observe({ kind: 'phase', atUs: this.nowUs, phase });
  }

  schedule(atUs: number, action: () => void): Timer {
    return this.queue.add(atUs, action);
  }

  send(
    client: number,
    node: number,
    web: WebRequest,
    replied: (reply: Reply) => void,
  ): OpenRequest {
    const call = ++this.#lastCall;
    this.#calls.set(call, { client, node, replied });
    this.observe({ kind: 'call', atUs: this.nowUs, node, client, call, web });
    this.network.send(clientEndpoint(client), node, { kind: 'request', call, web });
    const abandon = (): void => {
      if (!this.#calls.delete(call)) return;
      this.network.send(clientEndpoint(client), node, { kind: 'hangup', call });
    };
    return { call, abandon };
  }

  command(
    client: number,
    node: number,
    command: Command,
    replied: (reply: Reply) => void,
    by?: string,
  ): OpenRequest {
    const content = { kind: 'command', command, ...(by !== undefined && { by }) } as const;
    return this.#sendAdmin(client, node, replied, (call) => ({ ...content, call }));
  }

  rotate(client: number, node: number, replied: (reply: Reply) => void): OpenRequest {
    return this.#sendAdmin(client, node, replied, (call) => ({ kind: 'rotate', call }));
  }

  retire(node: number, { mark = 'a node was removed for good', keepsRunning = false } = {}): void {
    this.#retired.add(node);
    const machine = this.nodes[node]!;
    machine.mayRun = false;
    if (!keepsRunning) machine.crash('removal');
    this.mark(mark, node);
  }

  unlistRetired(): void {
    if (this.unlisted.size === this.#retired.size) return;
    this.unlisted = new Set(this.#retired);
    for (const machine of this.nodes) machine.reload(machine.policy);
  }

  isRetired(node: number): boolean {
    return this.#retired.has(node);
  }

  note(text: string, about: { readonly node?: number; readonly client?: number } = {}): void {
    const { node = -1, client = -1 } = about;
    this.observe({ kind: 'note', atUs: this.nowUs, node, client, text });
  }

  mark(name: string, node: number = -1): void {
    this.#recorder.mark(name);
    this.observe({ kind: 'mark', atUs: this.nowUs, name, node });
  }

  recent(isWanted: (observation: Observation) => boolean, limit: number): readonly Observation[] {
    return this.#recorder.recent(isWanted, limit);
  }

  judged(): void {
    this.#recorder.countJudged();
  }

  excused(allowance: Allowance, applies = true): boolean {
    if (applies) this.#recorder.countExcused(allowance);
    return applies;
  }

  observe(observation: Observation): void {
    this.ledger.observe(observation);
    this.#recorder.observe(observation);
    this.onObservation?.(observation);
    this.triggers.observe(observation, this);
  }

  deliver(message: Message): void {
    if (message.to < CLIENTS) this.nodes[message.to]!.receive(message);
    else this.#reply(message);
  }

  /** Starts a machine after a delay, unless it is already up by then. */
  startLater(node: number, delayUs: number): void {
    this.#starts.get(node)?.cancel();
    const timer = this.queue.add(this.nowUs + delayUs, () => {
      const machine = this.nodes[node]!;
      if (!machine.isUp && machine.mayRun) machine.start();
    });
    this.#starts.set(node, timer);
  }

  nodeName(index: number): string {
    return `n${index}`;
  }

  nodeIndex(name: string): number {
    const index = Number(name.slice(1));
    assert(this.nodes[index] !== undefined, `the machine ${name} must exist`);
    return index;
  }

  idOf(index: number): string {
    return this.nodes[index]!.id;
  }

  bootOf(index: number): number {
    return this.nodes[index]!.boot;
  }

  broken(node: number, input: Input | undefined, error: unknown): void {
    const site = {
      node,
      atUs: this.nowUs,
      event: this.#recorder.events,
      ...crashInput(input, this.#recorder.tracers),
    };
    this.failure ??= { node, occasion: input?.kind ?? 'boot', error, site };
  }

  died(node: number, downUs: number): void {
    this.startLater(node, downUs > 0 ? downUs : RESTART_US);
  }

  /** Sends an operator's request to a node's admin listener. */
  #sendAdmin(
    client: number,
    node: number,
    replied: (reply: Reply) => void,
    contentOf: (call: number) => Content,
  ): OpenRequest {
    const call = ++this.#lastCall;
    this.#commands.set(call, replied);
    this.network.send(clientEndpoint(client), node, contentOf(call));
    return { call, abandon: () => this.#commands.delete(call) };
  }

  #reply({ content }: Message): void {
    if (content.kind !== 'response' && content.kind !== 'reset') return;
    const { call } = content;
    const reply: Reply =
      content.kind === 'response'
        ? { kind: 'response', response: content.response }
        : { kind: content.refused ? 'refused' : 'reset' };
    const answered = this.#commands.get(call);
    this.#commands.delete(call);
    answered?.(reply);
    const open = this.#calls.get(call);
    if (open === undefined) return;
    this.#calls.delete(call);
    const { client, node, replied } = open;
    this.observe({ kind: 'reply', atUs: this.nowUs, node, client, call, reply });
    replied(reply);
  }

  #clockOf(index: number): NodeClock {
    const { skewMs, driftPpm } = this.options;
    const skew = this.draws.between(-skewMs, skewMs, SKEW, index, 0);
    const monoStartUs = this.draws.between(1, 1000, UPTIME, index, 0) * SECOND;
    const clock = new NodeClock({ wallOffsetUs: skew * MS, monoStartUs });
    const drift = this.draws.between(-driftPpm, driftPpm, DRIFT, index, 0);
    clock.drift(0, drift, drift);
    return clock;
  }
}
