// A worker thread of `--hunt`. An error ends the thread, and worker.ts reports it.

import { parentPort, workerData } from 'node:worker_threads';
import { type HuntTask, runTrial, shrinkTrial } from './work.ts';

const pulse = workerData as Int32Array;

function heartbeat(): void {
  Atomics.store(pulse, 0, 1);
}

parentPort?.on('message', ([kind, task]: ['trial' | 'shrink', HuntTask]) => {
  parentPort?.postMessage((kind === 'trial' ? runTrial : shrinkTrial)(task, heartbeat));
});
