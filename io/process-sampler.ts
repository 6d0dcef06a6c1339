// Samples the process's memory, CPU time and event loop delay for a metrics scrape.
// Invariant: each scrape reports the longest delay since the previous one.

export type ProcessSample = Readonly<
  Record<
    | 'akamu_event_loop_lag_max_seconds'
    | 'process_resident_memory_bytes'
    | 'process_cpu_seconds_total'
    | 'process_start_time_seconds',
    number
  >
>;

/** How often the event loop delay is measured. */
const TICK_MS = 20;

/** Samples this process. Its timer does not keep the process alive. */
export function processSampler(): () => ProcessSample {
  const startTimeSeconds = Math.round(Date.now() / 1000 - process.uptime());
  let dueMs = performance.now() + TICK_MS;
  let lagMs = 0;
  const tick = (): void => {
    lagMs = Math.max(lagMs, performance.now() - dueMs);
    dueMs = performance.now() + TICK_MS;
  };
  setInterval(tick, TICK_MS).unref();
  return () => {
    const { user, system } = process.cpuUsage();
    // Include the delay of this scrape itself.
    const longestMs = Math.max(0, lagMs, performance.now() - dueMs);
    lagMs = 0;
    return {
      akamu_event_loop_lag_max_seconds: longestMs / 1000,
      process_resident_memory_bytes: process.memoryUsage.rss(),
      process_cpu_seconds_total: (user + system) / 1e6,
      process_start_time_seconds: startTimeSeconds,
    };
  };
}
