// A world in operation: it owns time, machines, network and actors, and is what they see of each
// other. Invariant: nothing happens but through its queue. Never here: what a plan contains
// (plan/plan.ts), how long a run goes on (run.ts), which faults do what (faults.ts).

import type { WebRequest } from '../core/contract/input.ts';
import { type KeyedHash, keyedHash } from '../core/crdt/digest.ts';
import type { Schema } from '../core/crdt/schema.ts';
import type { CrlOrder } from '../core/host/ports.ts';
import { assert } from '../core/lib/assert.ts';
import { type Command, SCHEMA } from '../core/modules.ts';
import { MS, NodeClock, SECOND } from './lib/clock.ts';
import type { SimCrypto } from './lib/crypto.ts';
import { Draws, stream } from './lib/prng.ts';
import { Queue, type Timer } from './lib/queue.ts';
import { isJoiner, isLiar } from './plan/members.ts';
import type { Options } from './plan/options.ts';
import { CLIENTS, clientEndpoint } from './plan/plan.ts';
import type { Recorder } from './trace/recorder.ts';
import { fillArchive } from './world/archive.ts';
import { BASE_URL, policyOf } from './world/build.ts';
import { Liars } from './world/byzantine.ts';
import type { Build, Environment } from './world/environment.ts';
import { Machine } from './world/machine.ts';
import type { Content, Message } from './world/message.ts';
import { Network } from './world/network.ts';
import type { Observation, Phase, Reply } from './world/observation.ts';
import type { Actor, Internet, OpenRequest, World } from './world/world.ts';

const SKEW = stream('clock.skew');
const DRIFT = stream('clock.drift');
const UPTIME = stream('clock.uptime');
/** A supervisor starts a process that ended by itself. */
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
  readonly network: Network;
  readonly liars: Liars;
  readonly build: Build;
  readonly modules: Environment['modules'];
  readonly schema: Schema;
  readonly crypto: SimCrypto;
  readonly baseUrl: string = BASE_URL;
  readonly digestKey = [1, 2, 3, 4] as const;
  readonly hash: KeyedHash;
  readonly nodes: readonly Machine[];
  phase: Phase = 'safety';
  /** What the core threw, when it did. */
  failure:
    | { readonly node: number; readonly occasion: string; readonly error: unknown }
    | undefined;
  #actors: readonly Actor[] = [];
  readonly #recorder: Recorder;
  readonly #calls = new Map<number, OpenCall>();
  readonly #commands = new Map<number, (reply: Reply) => void>();
  /** When a machine that is down is started, whoever asks for it last. */
  readonly #starts = new Map<number, Timer>();
  /** Removed from the cluster for good. */
  readonly #retired = new Set<number>();
  #lastCall = 0;

  constructor(
    seed: number,
    options: Options,
    recorder: Recorder,
    parts: Pick<Simulation, 'crypto' | 'build' | 'modules'>,
  ) {
    this.seed = seed;
    this.options = options;
    this.draws = new Draws(seed);
    this.#recorder = recorder;
    this.crypto = parts.crypto;
    this.hash = keyedHash(this.digestKey, this.crypto.primitives.sha256);
    this.build = parts.build;
    this.modules = parts.modules;
    this.schema = parts.modules?.schema ?? SCHEMA;
    this.liars = new Liars(options, this.draws, (name, node) => this.mark(name, node));
    this.network = new Network(this);
    this.nodes = Array.from({ length: options.nodes }, (_, index) => {
      return new Machine(this, index, this.#clockOf(index), policyOf(index, options));
    });
    recorder.attach(this);
  }

  get nowUs(): number {
    return this.queue.nowUs;
  }

  get cluster(): readonly Machine[] {
    return this.nodes.filter(({ index, mayRun }) => {
      return mayRun && !isLiar(index, this.options) && !this.#retired.has(index);
    });
  }

  get actors(): readonly Actor[] {
    return this.#actors;
  }

  /** The actors come once, when the world is there. */
  begin(actors: readonly Actor[]): void {
    this.#actors = actors;
    const { archive, nodes } = this.options;
    const hash = nodes > 1 ? this.hash : undefined;
    if (archive > 0) fillArchive(this.nodes[0]!.disk, this.crypto, hash, archive);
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
  ): OpenRequest {
    return this.#tell(client, node, replied, (call) => ({ kind: 'command', call, command }));
  }

  rotate(client: number, node: number, replied: (reply: Reply) => void): OpenRequest {
    return this.#tell(client, node, replied, (call) => ({ kind: 'rotate', call }));
  }

  retire(node: number): void {
    this.#retired.add(node);
    const machine = this.nodes[node]!;
    machine.mayRun = false;
    machine.crash();
    this.mark('a node was removed for good', node);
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

  observe(observation: Observation): void {
    this.#recorder.observe(observation);
  }

  deliver(message: Message): void {
    if (message.to < CLIENTS) this.nodes[message.to]!.receive(message);
    else this.#reply(message);
  }

  /** Starts a machine after a while, unless somebody starts it before. */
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
    assert(this.nodes[index] !== undefined, `no machine is called ${name}`);
    return index;
  }

  idOf(index: number): string {
    return this.nodes[index]!.id;
  }

  bootOf(index: number): number {
    return this.nodes[index]!.boot;
  }

  internet(): Internet {
    const internet = this.#actors.find((actor) => actor.internet !== undefined)?.internet;
    assert(internet !== undefined, 'an actor plays the internet');
    return internet;
  }

  buildCrl(node: number, order: CrlOrder): Uint8Array {
    const { disk } = this.nodes[node]!;
    const found = disk.select({ kind: 'certificate', state: 'revoked', limit: 100_000 });
    return this.crypto.buildCrl({ ...order, revoked: found.map(({ id }) => id) });
  }

  broken(node: number, occasion: string, error: unknown): void {
    this.failure ??= { node, occasion, error };
  }

  died(node: number, downUs: number): void {
    this.startLater(node, downUs > 0 ? downUs : RESTART_US);
  }

  /** An operator speaks to an admin listener. */
  #tell(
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
    const obeyed = this.#commands.get(call);
    this.#commands.delete(call);
    obeyed?.(reply);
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
