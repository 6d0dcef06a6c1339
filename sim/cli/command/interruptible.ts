// Runs a command that saves its work when it is interrupted. Runs are synchronous and would keep a
// signal handler waiting, so the command gets a thread, and this one sets a flag that it polls.

import { constants } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { Arguments } from './arguments.ts';
import { restoreUsageError } from './output-file.ts';
import type { Session } from './session.ts';

export interface ThreadData {
  readonly called: string;
  readonly arguments: Arguments;
  /** Its one element is the number of the signal, or 0 while there has been none. */
  readonly signal: Int32Array;
}

export type ThreadMessage = readonly [kind: 'print' | 'progress', text: string];

// The compiled worker module is next to this one.
const THREAD = new URL('./thread.js', import.meta.url);
const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** A shell reports a signal as this number plus the signal's. */
const SIGNAL_BASE = 128;
/** npm forwards the terminal's signal, so one Ctrl-C can arrive twice within this time. */
const ECHO_MS = 2000;

export async function runInterruptibly(session: Session): Promise<number> {
  const signal = new Int32Array(new SharedArrayBuffer(4));
  const workerData: ThreadData = { called: session.called, arguments: session.arguments, signal };
  const thread = new Worker(THREAD, { name: 'shrink', workerData });
  let firstMs: number | undefined;
  const interrupt = (name: (typeof SIGNALS)[number]): void => {
    Atomics.compareExchange(signal, 0, 0, constants.signals[name]);
    firstMs ??= performance.now();
    // A step that loops forever never sees the flag.
    if (performance.now() - firstMs > ECHO_MS) void thread.terminate();
  };
  let failure: Error | undefined;
  // The handlers stay, so that a late echo cannot kill the process before its output is flushed.
  for (const name of SIGNALS) process.on(name, interrupt);
  thread.on('message', ([kind, text]: ThreadMessage) => session[kind](text));
  thread.on('error', (error: Error) => {
    failure = error;
  });
  const code = await new Promise<number>((resolve) => thread.on('exit', resolve));
  if (failure) throw restoreUsageError(failure);
  return signal[0] === 0 ? code : SIGNAL_BASE + signal[0]!;
}
