// The thread of an interruptible command. An error ends it, and interruptible.ts reports that.

import { parentPort, workerData } from 'node:worker_threads';
import { commandFor } from './commands.ts';
import type { ThreadData, ThreadMessage } from './interruptible.ts';

const { signal, ...given } = workerData as ThreadData;

function send(...message: ThreadMessage): void {
  parentPort?.postMessage(message);
}

process.exitCode = await commandFor(given.arguments)({
  ...given,
  print: (line) => send('print', line),
  progress: (text) => send('progress', text),
  isInterrupted: () => Atomics.load(signal, 0) !== 0,
});
