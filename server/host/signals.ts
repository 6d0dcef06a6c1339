// Signal handlers for the server's whole lifetime. As PID 1 in a container, a process gets only the
// signals that it handles: the kernel drops the rest, and the container is killed after ten
// seconds. Invariant: no signal is lost once the handlers are installed.

export interface Signals {
  onStop: (signal: string) => void;
  onHangUp: () => void;
}

/** A repeated stop signal ends the process immediately. */
export function listenForSignals(): Signals {
  const signals: Signals = {
    onStop: () => process.exit(0),
    // Startup reads the configuration anyway.
    onHangUp: () => {},
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => signals.onStop(signal));
  }
  process.on('SIGHUP', () => signals.onHangUp());
  return signals;
}
