// Runs a synchronous command that must clean up or save its work when it is interrupted. The command
// gets a thread, and the main thread sets a flag that it polls.

import { parentPort, Worker, workerData } from 'node:worker_threads';
import { interruption, signalCode } from './interruption.ts';
import { restoreUsageError } from './output-file.ts';
import type { Session } from './session.ts';
import type { Output } from './terminal.ts';

export interface ThreadData {
  readonly input: unknown;
  /** Its one element is 0 until a signal arrives. */
  readonly signal: Int32Array;
}

export type ThreadMessage = readonly [kind: keyof Output, text: string];

const THREAD = new URL('./thread.ts', import.meta.url);

export async function runInterruptibly(session: Session): Promise<number> {
  const input = { called: session.called, arguments: session.arguments, width: session.width };
  const code = await runThread(THREAD, input, session);
  return signalCode() || code;
}

/** Returns the thread's exit code. */
export async function runThread(module: URL, input: unknown, output: Output): Promise<number> {
  const signal = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(module, { name: 'simulator', workerData: { input, signal } });
  interruption.addEventListener('abort', () => Atomics.store(signal, 0, 1));
  let failure: Error | undefined;
  thread.on('message', ([kind, text]: ThreadMessage) => output[kind](text));
  thread.on('error', (error: Error) => {
    failure = error;
  });
  const code = await new Promise<number>((resolve) => thread.on('exit', resolve));
  if (failure) throw restoreUsageError(failure);
  return code;
}

/** For the module that `runThread` has started. */
export const mainThread: Output & { isInterrupted(): boolean } = {
  print: (line) => parentPort!.postMessage(['print', line]),
  progress: (text) => parentPort!.postMessage(['progress', text]),
  isInterrupted: () => Atomics.load((workerData as ThreadData).signal, 0) !== 0,
};
