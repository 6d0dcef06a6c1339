// Tasks that wait for the database. Loads can evict each other's records, so a task that keeps
// missing the cache gets all its records in one load.
// Invariant: when a load ends, all it read is cached. A task whose client has gone is not resumed.

import { distinctKeys } from '../crdt/record.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import type { Cache } from './cache.ts';
import type { Load, Loaded } from './contract.ts';
import { type Miss, remember } from './transaction.ts';
import type { Task } from './wait-queue.ts';

export class Loads<T extends Task> {
  readonly #cache: Cache;
  readonly #parked = new Map<number, { readonly task: T; readonly effect: Load }>();
  readonly #abandoned = new Set<number>();

  constructor(cache: Cache) {
    this.#cache = cache;
  }

  get size(): number {
    return this.#parked.size;
  }

  /** Parks a task until its load completes. `replica` is the current replica state. */
  begin(task: T, miss: Miss, replica: ReplicaState): Load {
    task.loads++;
    assert(
      task.loads <= LIMITS.loadsPerInput,
      `the task ${task.name} must finish within its limit of database loads`,
    );
    const { selections, ranges } = miss;
    for (const key of miss.keys) task.missed.push(key);
    const keys = task.loads > LIMITS.loadsApart ? distinctKeys(task.missed) : miss.keys;
    assert(keys.length + selections.length + ranges.length > 0, 'a load must read something');
    const load = this.#cache.beginLoad();
    const effect = { kind: 'load', load, keys, selections, ranges } as const;
    this.#parked.set(load, { task, effect });
    // Rows reflect the time of the request, so the replica state that describes them must too. If
    // more rows are requested later, keep the state from the first request.
    task.memory.snapshot ??= replica;
    return effect;
  }

  /** Caches the results of a load. Returns the task to resume, unless it was abandoned. */
  end(load: number, loaded: Loaded): readonly T[] {
    const parked = this.#parked.get(load);
    assert(parked !== undefined, 'a load result must belong to a pending load');
    const { task, effect } = parked;
    this.#parked.delete(load);
    for (const [index, key] of effect.keys.entries()) this.#cache.fill(key, loaded.records[index]);
    if (!task.isScan) {
      for (const record of loaded.selections.flat()) this.#cache.fill(record, record);
    }
    this.#cache.endLoad(load);
    assert(
      this.#cache.loadsInFlight === this.#parked.size,
      'each load in flight must have one parked task',
    );
    assert(
      effect.keys.every((key) => this.#cache.peek(key) !== undefined),
      'every key of a load must be cached when it ends',
    );
    remember(task.memory, effect, loaded);
    const isAbandoned = task.request !== undefined && this.#abandoned.delete(task.request);
    assert(this.#abandoned.size <= this.#parked.size, 'an abandoned request must have a load');
    return isAbandoned ? [] : [task];
  }

  /** The client of a request has gone. */
  abandon(request: number): void {
    for (const { task } of this.#parked.values()) {
      if (task.request === request) this.#abandoned.add(request);
    }
  }
}
