// Signal handlers for the server's whole lifetime. As PID 1 in a container, a process gets only the
// signals that it handles: the kernel drops the rest, and the container is killed after ten
// seconds. Invariant: no signal is lost once the handlers are installed.

import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';

const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const;

/** A shell reports a signal as this number plus the signal's. */
const SIGNAL_BASE = 128;
const STATUS_FILE = '/proc/self/status';

export interface Signals {
  onStop: (signal: string) => void;
  onHangUp: () => void;
}

/** For PID 1: ends the process at a stop signal that has no other handler, as the kernel would. */
export function emulateDefaultSignals(): void {
  const missed = missedSignal();
  if (missed !== undefined) exitAfter(missed);
  for (const signal of STOP_SIGNALS) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) exitAfter(signal);
    });
  }
}

/** A repeated stop signal ends the process immediately, except during `sleepUntilSignal`. */
export function listenForSignals(): Signals {
  const signals: Signals = {
    onStop: () => process.exit(0),
    // Startup reads the configuration anyway.
    onHangUp: () => {},
  };
  for (const signal of STOP_SIGNALS) process.once(signal, () => signals.onStop(signal));
  process.on('SIGHUP', () => signals.onHangUp());
  return signals;
}

/** Resolves after `ms`, or at the next stop signal. */
export function sleepUntilSignal(ms: number): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      for (const signal of STOP_SIGNALS) process.off(signal, wake);
      resolve();
    };
    const timer = setTimeout(wake, ms);
    for (const signal of STOP_SIGNALS) process.on(signal, wake);
  });
}

/** Ends the process by `signal`. `process.exit` would wait for threads that are stuck in I/O. */
export function terminate(signal: string): void {
  process.removeAllListeners(signal);
  if (process.pid === 1) exitAfter(signal);
  process.kill(process.pid, signal);
}

function exitAfter(signal: string): never {
  process.exit(SIGNAL_BASE + constants.signals[signal as NodeJS.Signals]);
}

/**
 * The stop signal that came while Node.js was starting. Node.js installs a one-shot handler for each,
 * so the kernel then lists only the other as caught: proc_pid_status(5).
 */
function missedSignal(): string | undefined {
  const status = existsSync(STATUS_FILE) ? readFileSync(STATUS_FILE, 'utf8') : '';
  const caught = Number.parseInt(/^SigCgt:.*(\w{4})$/m.exec(status)?.[1] ?? '0', 16);
  const spent = STOP_SIGNALS.filter((signal) => !(caught & (1 << (constants.signals[signal] - 1))));
  return spent.length === 1 ? spent[0] : undefined;
}
