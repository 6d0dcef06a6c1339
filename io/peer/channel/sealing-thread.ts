// The main thread's handle on the sealing worker. Results come back in the order of the tasks.
// Every task settles, even if the thread dies or is closed, and the queue is limited to MAX_WAITING
// tasks.

import { Worker } from 'node:worker_threads';
import { ChannelRefusal } from '../../../core/channel/refusal.ts';
import type { Task, TaskResult, WorkerStart } from './sealing-worker.ts';

/** Maximum number of queued tasks: a few seconds of work. */
export const MAX_WAITING = 1_024;

/** Control tasks, which are exempt from the queue limit. */
const OWN_TASKS: readonly Task[0][] = ['members', 'keys'];

const WORKER = new URL('./sealing-worker.ts', import.meta.url);

export class SealingThread {
  readonly #worker: Worker;
  readonly #waiting: PromiseWithResolvers<unknown>[] = [];
  #error: string | undefined;

  /** `died` is called once if the thread exits before `close`. */
  constructor(start: WorkerStart, died: (error: Error) => void = () => {}) {
    const lose = (error: string): void => {
      const isNew = this.#error === undefined;
      this.#lose(error);
      if (isNew) died(this.#lost());
    };
    this.#worker = new Worker(WORKER, { workerData: start, name: 'channel' });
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

  async close(): Promise<void> {
    this.#lose('it was closed');
    await this.#worker.terminate();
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
