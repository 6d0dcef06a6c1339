// Ctrl-C and SIGTERM, for commands that report or save their work before they exit. Runs are
// synchronous and would keep a signal handler waiting, so these commands run them on other threads.

import { constants } from 'node:os';

/** A shell reports a signal as this number plus the signal's. */
const SIGNAL_BASE = 128;
/** npm forwards the terminal's signal, so one Ctrl-C can arrive twice within this time. */
const ECHO_MS = 2000;

const controller = new AbortController();
export const interruption: AbortSignal = controller.signal;

/** The handlers stay, so that a late echo cannot kill the process before its output is flushed. */
export function catchSignals(): void {
  let firstMs: number | undefined;
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    process.on(name, () => {
      firstMs ??= performance.now();
      controller.abort(SIGNAL_BASE + constants.signals[name]);
      // A step that loops forever never notices the first signal.
      if (performance.now() - firstMs > ECHO_MS) process.exit(signalCode());
    });
  }
}

/** The exit code for the first signal, or 0 while there has been none. */
export function signalCode(): number {
  return interruption.reason ?? 0;
}

export function interruptedVerdict(failures: number): string {
  return `verdict: interrupted, ${failures === 0 ? 'no failure' : `${failures} failed`} so far`;
}
