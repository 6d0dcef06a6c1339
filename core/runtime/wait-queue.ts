// Tasks that wait for a record to change, each with a timeout.
// Invariant: a task leaves exactly once: when its key changes, on timeout, or when it is abandoned.

import { keyText, type RecordKey } from '../crdt/record.ts';
import { assert } from '../lib/assert.ts';
import type { Memory } from './transaction.ts';

/** An input, or one page of a job, that the node is processing. */
export interface Task {
  /** For error messages. */
  readonly name: string;
  /** The number of the client request, if it is one. */
  readonly request: number | undefined;
  /** Its rows bypass the cache. */
  readonly isScan: boolean;
  readonly memory: Memory;
  /** How many cache misses it has had, and the keys of all of them. */
  loads: number;
  readonly missed: RecordKey[];
}

export interface Waiting<T = Task> {
  readonly task: T;
  readonly key: string;
  readonly untilMonoMs: number;
}

export class WaitQueue<T extends Task> {
  readonly #byKey = new Map<string, Set<Waiting<T>>>();
  /** A request waits for one thing at a time. */
  readonly #byRequest = new Map<number, Waiting<T>>();
  /** The last wait of each task, unless it timed out. */
  readonly #latest = new WeakMap<T, Waiting<T>>();
  #size = 0;
  #nextMonoMs = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#size;
  }

  /** No task times out before this. */
  get nextMonoMs(): number {
    return this.#nextMonoMs;
  }

  get all(): readonly Waiting<T>[] {
    if (this.#size === 0) return [];
    const all = [...this.#byKey.values()].flatMap((waiting) => [...waiting]);
    assert(all.length === this.#size, 'the size of the wait queue must match its tasks');
    return all;
  }

  /**
   * Waits until `monoMs` or the task's deadline, whichever is earlier. Waiting for the same record
   * again does not extend the timeout, or one that keeps changing would hold the task forever.
   */
  enter(task: T, key: RecordKey, monoMs: number): void {
    assert(
      task.request === undefined || !this.#byRequest.has(task.request),
      'a request must wait for one thing at a time',
    );
    const text = keyText(key);
    const before = this.#latest.get(task);
    const limitMonoMs = before?.key === text ? before.untilMonoMs : task.memory.deadlineMonoMs;
    const waiting = { task, key: text, untilMonoMs: Math.min(monoMs, limitMonoMs) };
    this.#latest.set(task, waiting);
    this.#byKey.getOrInsert(text, new Set()).add(waiting);
    if (task.request !== undefined) this.#byRequest.set(task.request, waiting);
    this.#size++;
    this.#nextMonoMs = Math.min(this.#nextMonoMs, waiting.untilMonoMs);
  }

  /** The tasks that waited for this record, in the order they came. */
  leave(key: RecordKey): readonly T[] {
    if (this.#size === 0) return [];
    return this.#remove(this.#byKey.get(keyText(key)) ?? []);
  }

  /** The tasks that have timed out. */
  expire(monoMs: number): readonly T[] {
    const expired: Waiting<T>[] = [];
    this.#nextMonoMs = Number.POSITIVE_INFINITY;
    for (const waiting of this.all) {
      if (waiting.untilMonoMs <= monoMs) expired.push(waiting);
      else this.#nextMonoMs = Math.min(this.#nextMonoMs, waiting.untilMonoMs);
    }
    for (const { task } of expired) this.#latest.delete(task);
    return this.#remove(expired);
  }

  /** Forgets the request whose client has gone. */
  abandon(request: number): void {
    const waiting = this.#byRequest.get(request);
    if (waiting !== undefined) this.#remove([waiting]);
  }

  #remove(leaving: Iterable<Waiting<T>>): readonly T[] {
    const tasks: T[] = [];
    for (const waiting of leaving) {
      const { task, key } = waiting;
      const others = this.#byKey.get(key)!;
      const wasWaiting = others.delete(waiting);
      assert(wasWaiting, 'a task must leave the wait queue only once');
      if (others.size === 0) this.#byKey.delete(key);
      if (task.request !== undefined) this.#byRequest.delete(task.request);
      tasks.push(task);
    }
    this.#size -= tasks.length;
    if (this.#size === 0) this.#nextMonoMs = Number.POSITIVE_INFINITY;
    assert(
      this.#byKey.size <= this.#size && this.#byRequest.size <= this.#size,
      'the indexes of the wait queue must hold only waiting tasks',
    );
    return tasks;
  }
}
