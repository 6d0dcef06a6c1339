// The channel benchmark: the CPU time of a short request and its response between two nodes, as
// sealed messages and on the fast channel. Both nodes are in this process, and HTTP is left out.

import { ownCpuMs } from '../rig/process-usage.ts';
import type { Benchmark } from './benchmark.ts';
import { integer } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  calls: integer('calls', 2_000, [1, 10_000], 'calls of each kind; a warm-up makes as many first'),
};

interface Row {
  readonly name: string;
  readonly cpuMs: number;
}

export const channelBenchmark: Benchmark<typeof OPTIONS, readonly Row[]> = {
  name: 'channel',
  summary: 'CPU time of a short call between nodes, sealed and on the fast channel',
  options: OPTIONS,
  async run({ calls }) {
    // Loading the fixtures generates keys, which no other benchmark needs.
    const { callFast, end, exchange, pair } = await import('../../io/peer/channel/testing/pair.ts');
    try {
      const [alice, bob] = await pair();
      return [
        { name: 'sealed', cpuMs: await meanCpuMs(calls, () => exchange(alice, bob)) },
        { name: 'fast', cpuMs: await meanCpuMs(calls, () => callFast(alice, bob)) },
      ];
    } finally {
      await end();
    }
  },
  render(rows) {
    const lines = rows.map(({ name, cpuMs }) => [name, figure(cpuMs)]);
    return `${table([['channel', 'CPU ms'], ...lines])}\n`;
  },
};

async function meanCpuMs(calls: number, call: () => Promise<void>): Promise<number> {
  for (let i = 0; i < calls; i++) await call();
  const startMs = ownCpuMs();
  for (let i = 0; i < calls; i++) await call();
  return (ownCpuMs() - startMs) / calls;
}
