// Signals to the server, from its first moment to its last. PID 1 of a container gets only those that
// somebody listens for: the kernel drops all others, and the container is killed after ten seconds.
// Invariant: no signal is lost once this was called.

export interface Signals {
  onStop: (signal: string) => void;
  onHangUp: () => void;
}

/** A second signal of a kind to stop ends the process at once. */
export function listenForSignals(): Signals {
  const signals: Signals = {
    onStop: () => process.exit(0),
    // A start reads the configuration anyway.
    onHangUp: () => {},
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => signals.onStop(signal));
  }
  process.on('SIGHUP', () => signals.onHangUp());
  return signals;
}
