// `--jobs N`: runs tasks on N threads. Results are yielded in task order, so the output does not
// depend on N. The threads end with the process, however it exits.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { perform, type Task, type Work, type WorkResult } from './tasks.ts';

/** How many tasks per thread may be started ahead of the oldest unfinished one. */
const MAX_AHEAD = 16;

// The compiled worker module is next to this one.
const THREAD = new URL('./thread.js', import.meta.url);

/** Runs all tasks. With one job they run on the main thread, for debuggers and profilers. */
export async function* inOrder<K extends keyof Work>(
  jobs: number,
  kind: K,
  tasks: Iterable<Task<K>>,
): AsyncGenerator<WorkResult<K>, void> {
  if (jobs === 1) {
    for (const task of tasks) yield perform(kind, task);
    return;
  }
  const threads = new Threads(jobs);
  const waiting: Promise<WorkResult<K>>[] = [];
  try {
    for (const task of tasks) {
      const outcome = threads.perform(kind, task);
      // Avoids an unhandled rejection. The error is thrown when this task's turn comes.
      outcome.catch(() => {});
      waiting.push(outcome);
      if (waiting.length === jobs * MAX_AHEAD) yield await waiting.shift()!;
    }
    while (waiting.length > 0) yield await waiting.shift()!;
  } finally {
    threads.end();
  }
}

/** A pool that starts threads on demand. Tasks start in the order they were submitted. */
class Threads {
  readonly #maxThreads: number;
  readonly #all: Worker[] = [];
  readonly #idle: Worker[] = [];
  readonly #wanted: ((thread: Worker) => void)[] = [];

  constructor(maxThreads: number) {
    this.#maxThreads = maxThreads;
  }

  async perform<K extends keyof Work>(kind: K, task: Task<K>): Promise<WorkResult<K>> {
    const thread = this.#idle.pop() ?? this.#start() ?? (await this.#nextIdle());
    thread.postMessage([kind, task]);
    // Rejects when the thread dies.
    const [outcome] = await once(thread, 'message');
    const next = this.#wanted.shift();
    if (next === undefined) this.#idle.push(thread);
    else next(thread);
    return outcome;
  }

  end(): void {
    for (const thread of this.#all) void thread.terminate();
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
