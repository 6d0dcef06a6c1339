// `--jobs N`: many tasks on N threads.
// Invariant: outcomes come in the order of the tasks, so what is printed does not depend on N.
// Threads end with the process, whatever ends it.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { perform, type Task, type Work, type WorkResult } from './work.ts';

/** Tasks for each thread that may be done before their turn, while a long one goes on. */
const MAX_AHEAD = 16;

// The path of the compiled module, which stands beside this one.
const THREAD = new URL('./job-thread.js', import.meta.url);

/** Does all tasks. One job needs no thread: a debugger or profiler then sees everything. */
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
      // An error is thrown when its turn has come, and is no surprise before.
      outcome.catch(() => {});
      waiting.push(outcome);
      if (waiting.length === jobs * MAX_AHEAD) yield await waiting.shift()!;
    }
    while (waiting.length > 0) yield await waiting.shift()!;
  } finally {
    threads.end();
  }
}

/** Threads that are started as they are needed. Tasks are begun in the order they came. */
class Threads {
  readonly #most: number;
  readonly #all: Worker[] = [];
  readonly #idle: Worker[] = [];
  readonly #wanted: ((thread: Worker) => void)[] = [];

  constructor(most: number) {
    this.#most = most;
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
    if (this.#all.length === this.#most) return undefined;
    const thread = new Worker(THREAD, { name: 'simulator' });
    this.#all.push(thread);
    return thread;
  }

  #nextIdle(): Promise<Worker> {
    return new Promise((resolve) => this.#wanted.push(resolve));
  }
}
