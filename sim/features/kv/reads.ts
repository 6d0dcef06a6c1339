// Checks the results of gets: the value was put under that key, and a node's own acknowledged put or
// delete stays visible there until another write supersedes it.

import { type Checker, type Finding, type Observed, perDisk } from '../../check/checker.ts';
import type { Invariant } from '../../check/invariants.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { WorldView } from '../../world/world.ts';
import type { KvCommand } from './clients.ts';

/** A command at a node. Its times are positions in the sequence of checked events. */
interface Call {
  readonly command: KvCommand;
  readonly started: number;
  committed?: number;
  /** The last write to the key that this node had acknowledged when the command started. */
  readonly after: Call | undefined;
}

/** What a node has told clients about one key. */
interface Shown {
  write?: Call;
  /** When each value was first acknowledged or returned. */
  readonly values: Map<unknown, number>;
}

export function kvReads(): Checker {
  const history = new History();
  return {
    name: 'kv-reads',
    skipsIdleSteps: true,
    watches: ['step', 'visible'],
    observe: (observation, world) => {
      if (observation.kind === 'step') history.step(observation, world);
      return observation.kind === 'visible' ? history.respond(observation, world) : undefined;
    },
  };
}

class History {
  /** By key. */
  readonly #shownOn = perDisk(() => new Map<string, Shown>());
  /** By node and request. A new process overwrites the entries of the last one. */
  readonly #calls = new Map<string, Call>();
  /** How often each `key=value` was put. */
  readonly #puts = new Map<string, number>();
  /** By key, when any node last committed a write. */
  readonly #written = new Map<string, number>();
  #now = 0;

  step({ node, input, effects }: Observed<'step'>, world: WorldView): void {
    if (input.kind === 'command') {
      const command = input.command as unknown as KvCommand;
      const after =
        command.kind === 'kv-get' ? this.#shownAt(node, command.key, world).write : undefined;
      this.#calls.set(`${node} ${input.request}`, { command, started: ++this.#now, after });
    }
    for (const effect of effects) {
      if (effect.kind !== 'respond' || effect.response.status !== 200) continue;
      const call = this.#calls.get(`${node} ${effect.request}`)!;
      const { command } = call;
      if (command.kind !== 'kv-put' && command.kind !== 'kv-delete') continue;
      this.#written.set(command.key, (call.committed = ++this.#now));
      if (command.kind !== 'kv-put') continue;
      const pair = `${command.key}=${command.value}`;
      this.#puts.set(pair, (this.#puts.get(pair) ?? 0) + 1);
    }
  }

  respond({ node, effect }: Observed<'visible'>, world: WorldView): Finding | undefined {
    if (effect.kind !== 'respond' || effect.response.status !== 200) return undefined;
    const call = this.#calls.get(`${node} ${effect.request}`)!;
    const { command } = call;
    const shown = this.#shownAt(node, command.key, world);
    if (call.committed !== undefined) shown.write = call;
    const value = command.kind === 'kv-put' ? command.value : bodyOf(effect.response)['value'];
    if (!shown.values.has(value)) shown.values.set(value, ++this.#now);
    const invariant = command.kind === 'kv-get' && this.#violated(call, value, shown, world);
    if (!invariant) return undefined;
    const write = call.after === undefined ? 'none' : Object.values(call.after.command).join(' ');
    const explanation = [
      `n${node} returns ${value} for ${command.key}; its last write was: ${write}`,
    ];
    return { invariant, nodes: [node], explanation };
  }

  #violated(
    { command: { key }, after }: Call,
    value: unknown,
    shown: Shown,
    world: WorldView,
  ): Invariant | undefined {
    world.judged();
    const puts = this.#puts.get(`${key}=${value}`) ?? 0;
    if (value !== null && puts === 0) return 'a get returns a value that was put';
    if (after === undefined) return undefined;
    const isStale =
      value === null
        ? after.command.kind === 'kv-put' && this.#written.get(key) === after.committed
        : shown.values.get(value)! < after.started && !world.excused('duplicated-put', puts > 1);
    return isStale ? 'an acknowledged write is visible until it is superseded' : undefined;
  }

  #shownAt(node: number, key: string, world: WorldView): Shown {
    const keys = this.#shownOn(node, world);
    if (!keys.has(key)) keys.set(key, { values: new Map() });
    return keys.get(key)!;
  }
}
