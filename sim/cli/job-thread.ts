// A thread of `--jobs`: does one task after the other, as they come. An error ends the thread, and is
// reported by the one that started it.

import { parentPort } from 'node:worker_threads';
import { perform, type Task, type Work } from './work.ts';

parentPort?.on('message', ([kind, task]: [keyof Work, Task<keyof Work>]) => {
  parentPort?.postMessage(perform(kind, task));
});
