// Loaded with `--import` before the simulator. Sends the process INTERRUPT_WITH when the command's
// thread shows progress that matches INTERRUPT_AT, and holds that thread until the signal is handled.

import { parentPort, workerData } from 'node:worker_threads';
import type { ThreadData, ThreadMessage } from '../command/interruptible.ts';

const MAX_WAIT_MS = 60_000;
const POLL_MS = 5;

if (parentPort !== null && workerData?.signal !== undefined) {
  const { signal } = workerData as ThreadData;
  // A shrink has a time budget, which must not run out on a busy machine before the moment comes.
  performance.now = () => process.threadCpuUsage().user / 1000;
  const post = parentPort.postMessage.bind(parentPort);
  const moment = new RegExp(process.env['INTERRUPT_AT']!);
  parentPort.postMessage = (message: ThreadMessage) => {
    post(message);
    if (message[0] !== 'progress' || !moment.test(message[1]) || signal[0] !== 0) return;
    process.kill(process.pid, process.env['INTERRUPT_WITH']);
    for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += POLL_MS) {
      if (Atomics.wait(signal, 0, 0, POLL_MS) === 'not-equal') return;
    }
  };
}
