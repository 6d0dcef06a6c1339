// CPU time for tests of work in other threads. Unlike wall time, it does not grow
// while the process waits for a core.

/**
 * The lowest CPU time of several runs, in milliseconds. A single run may also be charged for
 * compilation or garbage collection in other threads.
 */
export async function cpuMsOf(work: () => unknown, runs = 1): Promise<number> {
  let lowestMs = Number.POSITIVE_INFINITY;
  for (let run = 0; run < runs; run++) {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    lowestMs = Math.min(lowestMs, (user + system) / 1000);
  }
  return lowestMs;
}
