// A worker thread for `--jobs`, which runs tasks in the order they arrive. An error ends the thread
// and is reported by the main thread.

import { parentPort } from 'node:worker_threads';
import { perform, type Task, type Work } from './tasks.ts';

parentPort?.on('message', ([kind, task]: [keyof Work, Task<keyof Work>]) => {
  parentPort?.postMessage(perform(kind, task));
});
