// A supervised worker thread that runs one task at a time. If the thread throws, runs out of memory
// or hangs, the task yields an Error, and the next task gets a new thread.

import { Worker } from 'node:worker_threads';

export interface Supervision {
  /** Gets the pulse as its `workerData`, and posts one message for each task. */
  readonly module: URL;
  readonly heapMb: number;
  /** A task is hung after this many seconds without a heartbeat. */
  readonly hungSecs: number;
}

export class SupervisedThread {
  readonly #supervision: Supervision;
  /** The thread sets this to 1 on every event, and the watchdog clears it. */
  readonly #pulse = new Int32Array(new SharedArrayBuffer(4));
  #thread: Worker | undefined;
  #finish: ((result: unknown) => void) | undefined;

  constructor(supervision: Supervision) {
    this.#supervision = supervision;
  }

  /** Ends the thread. A task in progress yields `reason`. */
  stop(reason: Error = new Error('interrupted')): void {
    void this.#thread?.terminate();
    this.#thread = undefined;
    this.#finish?.(reason);
  }

  perform<T>(task: unknown): Promise<T | Error> {
    const { hungSecs } = this.#supervision;
    // Counts ticks and not elapsed time, so that a suspended process does not look hung.
    let silentSecs = 0;
    const watchdog = setInterval(() => {
      silentSecs = Atomics.exchange(this.#pulse, 0, 0) === 1 ? 0 : silentSecs + 1;
      if (silentSecs >= hungSecs) this.stop(new Error(`hung: no event for ${hungSecs} s`));
    }, 1000);
    return new Promise((resolve) => {
      this.#finish = (result) => {
        clearInterval(watchdog);
        this.#finish = undefined;
        resolve(result as T | Error);
      };
      this.#thread ??= this.#start();
      this.#thread.postMessage(task);
    });
  }

  #start(): Worker {
    const thread = new Worker(this.#supervision.module, {
      name: 'simulator',
      workerData: this.#pulse,
      resourceLimits: { maxOldGenerationSizeMb: this.#supervision.heapMb },
    });
    const fail = (message: string): void => {
      if (thread === this.#thread) this.stop(new Error(message));
    };
    thread.on('message', (result) => thread === this.#thread && this.#finish?.(result));
    thread.on('error', (error) => fail(String(error).split('\n')[0]!));
    thread.on('exit', (code) => fail(`the thread exited with code ${code}`));
    return thread;
  }
}
