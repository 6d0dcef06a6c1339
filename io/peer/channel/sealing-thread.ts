// The main thread's handle on the sealing worker. Results come back in the order of the tasks.
// Every task settles, even if the thread dies or is closed, and the queue is limited to MAX_WAITING
// tasks.

import { Worker } from 'node:worker_threads';
import { ChannelRefusal } from '../../../core/channel/refusal.ts';
import type { Task, TaskResult, WorkerStart } from './sealing-worker.ts';

/** Maximum number of queued tasks: a few seconds of work. */
export const MAX_WAITING = 1_024;

/** How long `close` waits for the thread to exit before terminating it. */
const TIMEOUT_MS = 5_000;

/** Control tasks, which are exempt from the queue limit. */
const OWN_TASKS: readonly Task[0][] = ['members', 'keys'];

const WORKER = new URL('./sealing-worker.ts', import.meta.url);

export class SealingThread {
  readonly #worker: Worker;
  readonly #waiting: PromiseWithResolvers<unknown>[] = [];
  readonly #closed = new Int32Array(new SharedArrayBuffer(4));
  readonly #ended: Promise<void>;
  #error: string | undefined;
  #closing: Promise<void> | undefined;

  /** `died` is called once if the thread exits before `close`. */
  constructor(start: Omit<WorkerStart, 'closed'>, died: (error: Error) => void = () => {}) {
    const lose = (error: string): void => {
      const isNew = this.#error === undefined;
      this.#lose(error);
      if (isNew) died(this.#lost());
    };
    const workerData: WorkerStart = { ...start, closed: this.#closed };
    this.#worker = new Worker(WORKER, { workerData, name: 'channel' });
    this.#ended = new Promise((resolve) => this.#worker.once('exit', () => resolve()));
    this.#worker.on('message', (outcome: TaskResult) => this.#settle(outcome));
    this.#worker.on('error', (error: Error) => lose(`its worker thread crashed: ${error.message}`));
    this.#worker.on('exit', () => lose('its worker thread exited'));
  }

  /** Rejects with a ChannelRefusal (`busy` if the queue is full), or an Error once closed. */
  run(task: Task): Promise<unknown> {
    if (this.#error !== undefined) return Promise.reject(this.#lost());
    if (this.#waiting.length >= MAX_WAITING && !OWN_TASKS.includes(task[0])) {
      return Promise.reject(new ChannelRefusal('busy'));
    }
    const result = Promise.withResolvers();
    this.#waiting.push(result);
    this.#worker.postMessage(task);
    return result.promise;
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  /**
   * Lets the thread finish what it is doing: Node.js can abort the whole process when a thread is
   * terminated in the middle of compressing (`init_done_ && "close before init"`).
   */
  async #end(): Promise<void> {
    this.#lose('it was closed');
    Atomics.store(this.#closed, 0, 1);
    this.#worker.postMessage(['close'] satisfies Task);
    const timer = setTimeout(() => void this.#worker.terminate(), TIMEOUT_MS);
    await this.#ended;
    clearTimeout(timer);
  }

  #settle(outcome: TaskResult): void {
    const { resolve, reject } = this.#waiting.shift() ?? {};
    if ('value' in outcome) resolve?.(outcome.value);
    else if ('refusal' in outcome) {
      reject?.(new ChannelRefusal(outcome.refusal, outcome.detail));
    } else reject?.(new Error(`the gossip channel failed: ${outcome.failure}`));
  }

  #lose(error: string): void {
    this.#error ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#lost());
  }

  #lost(): Error {
    return new Error(`the gossip channel cannot be used: ${this.#error}`);
  }
}
