// The clients of the key-value workload. They put, get, delete and take leases at random nodes, and
// never retry. After the faults end, they read every key at every node until all nodes agree.

import { keyText } from '../../../core/crdt/record.ts';
import { ENTRY, type kv } from '../../../core/features/kv/kv.ts';
import type { CommandOf } from '../../../core/runtime/module.ts';
import { HOUR, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Decision, KvDecision, Planner } from '../../plan/plan.ts';
import type { Writes } from '../../timing/script.ts';
import { sendWithTimeout } from '../../world/command.ts';
import type { Command } from '../../world/types.ts';
import type { Unsettled } from '../../world/wait.ts';
import type { Actor, World } from '../../world/world.ts';

export type KvCommand = CommandOf<typeof kv>;

const GAP = stream('kv.gap');
const CHOICE = stream('kv.choice');
const MIX = ['get', 'get', 'get', 'get', 'put', 'put', 'delete', 'lease'] as const;
/** There are few keys, so that writes conflict. */
const KEYS = 6;
/** Operations for each unit of `flowsPerHour`. */
const OPERATIONS_PER_FLOW = 8;
/** A client asks for a lease four times in each TTL, for two TTLs, and then lets it expire. */
const POLLS_PER_TTL = 4;
const POLLS = 2 * POLLS_PER_TTL;
const COMPARE_US = 5 * SECOND;

export const planKv: Planner = (draws, { clients, flowsPerHour, nodes, safetySecs }) => {
  const perHour = clients * flowsPerHour * OPERATIONS_PER_FLOW;
  const decisions: KvDecision[] = [];
  if (perHour === 0) return decisions;
  for (let atUs = 0, count = 0; ; count++) {
    atUs += 1 + draws.exponential(Math.floor(HOUR / perHour), GAP, 0, count);
    if (atUs >= safetySecs * SECOND) return decisions;
    const node = draws.below(nodes, CHOICE, 0, count);
    const operation = MIX[draws.below(MIX.length, CHOICE, 1, count)]!;
    const key = `k${draws.below(KEYS, CHOICE, 2, count)}`;
    const value = operation === 'put' ? count : 0;
    decisions.push({ kind: 'kv', atUs, node, operation, key, value });
  }
};

export const kvWrites: Writes = (secs, cast, node = cast.node) => {
  const request = { kind: 'kv', atUs: secs * SECOND, node } as const;
  return [
    { ...request, operation: 'put', key: `k${cast.client % KEYS}`, value: cast.pick },
    { ...request, operation: 'lease', key: `k${cast.startUs}`, value: 0 },
  ];
};

export class KvClients implements Actor {
  readonly name = 'clients';
  readonly performs = ['kv'] as const;
  readonly #world: World;
  #open = 0;
  /** The keys on which the nodes have not agreed since the last write ended. */
  readonly #unconfirmed = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  perform(decision: Decision): void {
    const { node, operation, key, value } = decision as KvDecision;
    if (operation === 'lease') {
      this.#poll(node, key, POLLS);
      return;
    }
    this.#unconfirmed.add(key);
    if (operation === 'put') this.#send(node, { kind: 'kv-put', key, value: String(value) });
    else this.#send(node, { kind: `kv-${operation}`, key });
  }

  heal(): void {
    if (this.#open === 0) for (const key of this.#unconfirmed) this.#compare(key);
    if (this.#unconfirmed.size === 0) return;
    this.#world.schedule(this.#world.nowUs + COMPARE_US, () => this.heal());
  }

  unfinished(): Unsettled {
    const [key] = this.#unconfirmed;
    if (key === undefined) return undefined;
    const rows = this.#world.cluster
      .flatMap(({ disk }) => [...disk.records()])
      .filter((row) => row.kind === ENTRY.name && ENTRY.read(row, 'key') === key);
    const reason = `the nodes do not all return the same value for ${key}`;
    return { reason, records: rows.map(keyText) };
  }

  #compare(key: string): void {
    const { cluster } = this.#world;
    const bodies: string[] = [];
    for (const { index } of cluster) {
      this.#send(index, { kind: 'kv-get', key }, (body) => {
        bodies.push(body);
        const agreeing = bodies.filter((other) => other === body);
        if (agreeing.length === cluster.length) this.#unconfirmed.delete(key);
      });
    }
  }

  #poll(node: number, key: string, left: number): void {
    const world = this.#world;
    if (left === 0 || world.phase !== 'safety') return;
    this.#send(node, { kind: 'kv-lease', key });
    const gapUs = (world.options.ownershipTtlSecs * SECOND) / POLLS_PER_TTL;
    world.schedule(world.nowUs + gapUs, () => this.#poll(node, key, left - 1));
  }

  #send(node: number, command: KvCommand, succeeded?: (body: string) => void): void {
    const world = this.#world;
    this.#open++;
    sendWithTimeout(
      world,
      // The network and the host are typed for Akamu's commands, but only pass them on.
      (replied) => world.command(0, node, command as unknown as Command, replied),
      (reply) => {
        this.#open--;
        if (reply?.kind !== 'response' || reply.response.status !== 200) return;
        const body = reply.response.body as string;
        world.note(`${Object.values(command).join(' ')}: ${body.trim()}`, { node });
        if (body.includes('"existed":true')) world.mark(`${command.kind} removed a value`, node);
        succeeded?.(body);
      },
    );
  }
}
