// `--jobs N`: runs tasks on N threads. Results are yielded in task order, so the output does not
// depend on N. The threads end with the process, however it exits.

import { once, setMaxListeners } from 'node:events';
import { Worker } from 'node:worker_threads';
import { errorCode } from '../../../core/lib/errors.ts';
import { interruption } from '../command/interruption.ts';
import type { Task, Work, WorkResult } from './tasks.ts';

/** How many tasks per thread may be started ahead of the oldest unfinished one. */
const MAX_AHEAD = 16;

const THREAD = new URL('./thread.ts', import.meta.url);

/**
 * Yields each result with the index of its task. After `signal`, it abandons the tasks in progress,
 * and yields only the results that it already has.
 */
export async function* inOrder<K extends keyof Work>(
  jobs: number,
  kind: K,
  tasks: Iterable<Task<K>>,
  signal: AbortSignal = interruption,
): AsyncGenerator<readonly [result: WorkResult<K>, index: number], void> {
  const threads = new Threads(jobs, signal);
  const waiting: Promise<WorkResult<K>>[] = [];
  let index = 0;
  async function* oldest() {
    try {
      yield [await waiting.shift()!, index] as const;
    } catch (error) {
      if (errorCode(error) !== 'ABORT_ERR') throw error;
    }
    index++;
  }
  try {
    for (const task of tasks) {
      if (signal.aborted) break;
      const outcome = threads.perform(kind, task);
      // Avoids an unhandled rejection. The error is thrown when this task's turn comes.
      outcome.catch(() => {});
      waiting.push(outcome);
      if (waiting.length === jobs * MAX_AHEAD) yield* oldest();
    }
    while (waiting.length > 0) yield* oldest();
  } finally {
    await threads.end();
  }
}

/** A pool that starts threads on demand. Tasks start in the order they were submitted. */
class Threads {
  readonly #maxThreads: number;
  readonly #signal: AbortSignal;
  readonly #all: Worker[] = [];
  readonly #idle: Worker[] = [];
  readonly #wanted: ((thread: Worker) => void)[] = [];

  constructor(maxThreads: number, signal: AbortSignal) {
    this.#maxThreads = maxThreads;
    this.#signal = signal;
    // Each busy thread adds a listener.
    setMaxListeners(0, signal);
  }

  async perform<K extends keyof Work>(kind: K, task: Task<K>): Promise<WorkResult<K>> {
    const thread = this.#idle.pop() ?? this.#start() ?? (await this.#nextIdle());
    thread.postMessage([kind, task]);
    try {
      // Rejects when the thread dies.
      const [outcome] = await once(thread, 'message', { signal: this.#signal });
      return outcome;
    } finally {
      const next = this.#wanted.shift();
      if (next === undefined) this.#idle.push(thread);
      else next(thread);
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.#all.map((thread) => thread.terminate()));
  }

  #start(): Worker | undefined {
    if (this.#all.length === this.#maxThreads) return undefined;
    const thread = new Worker(THREAD, { name: 'simulator' });
    this.#all.push(thread);
    return thread;
  }

  #nextIdle(): Promise<Worker> {
    return new Promise((resolve) => this.#wanted.push(resolve));
  }
}
