// Signal handlers for the server's whole lifetime. As PID 1 in a container, a process gets only the
// signals that it handles: the kernel drops the rest, and the container is killed after ten
// seconds. Invariant: no signal is lost once the handlers are installed.

const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const;

export interface Signals {
  onStop: (signal: string) => void;
  onHangUp: () => void;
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
  process.kill(process.pid, signal);
}
