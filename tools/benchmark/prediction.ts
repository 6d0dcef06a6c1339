// The prediction benchmark: how long it takes to find the holders that could not renew.
// Times are elapsed time, because a database server does its work in another process.

import type { StoredRecord } from '../../core/crdt/record.ts';
import { POLICY } from '../../core/testing/rig.ts';
import {
  createOn,
  NOW,
  open,
} from '../../server/features/certificates/queries/testing/databases.ts';
import { findStranded } from '../../server/features/enrollment/stranded.ts';
import {
  accountOf,
  DENYING,
  eabKeyOf,
  heldBy,
} from '../../server/features/enrollment/testing/holders.ts';
import type { Benchmark } from './benchmark.ts';
import { databaseServer, integer, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  records: integer('records', 100_000, [100, 1_000_000], 'valid certificates'),
  rounds: integer('rounds', 3, [1, 100], 'rounds; medians are printed'),
  databaseUrl: databaseServer('the database to search'),
};

type PredictionOptions = Values<typeof OPTIONS>;

interface Measured {
  readonly what: string;
  readonly found: number;
  readonly ms: number;
}

export const predictionBenchmark: Benchmark<typeof OPTIONS, readonly Measured[]> = {
  name: 'prediction',
  summary: 'the search for holders that cannot renew',
  options: OPTIONS,
  run: measureAll,
  render,
};

const TASKS = [
  ['config check, none refused', 'all', POLICY],
  ['config check, all refused', 'all', DENYING],
  ['the finding, all refused', 'devices', DENYING],
] as const;
const CONFIG = { estListenAddr: '127.0.0.1:9443', gossip: undefined };
/** About the size of a real certificate in base64. */
const DER = 'M'.repeat(900);
const WRITTEN_AT_ONCE = 500;

async function measureAll(
  { databaseUrl, rounds, records: count }: PredictionOptions,
  print: (line: string) => void,
): Promise<readonly Measured[]> {
  print(`${count} certificates`);
  const { reader, write, exec, close } = await open(await createOn(databaseUrl));
  try {
    const records = Array.from({ length: count }, (_, at) => recordsAt(at, count)).flat();
    for (let at = 0; at < records.length; at += WRITTEN_AT_ONCE) {
      await write(...records.slice(at, at + WRITTEN_AT_ONCE));
    }
    // Autovacuum would do this at some point during the run.
    if (reader.dialect === 'postgres') await exec('ANALYZE records, search_terms');
    await reader.rows('SELECT 1');
    const measured: Measured[] = [];
    for (const [what, holders, policy] of TASKS) {
      const elapsedMs: number[] = [];
      let found = 0;
      for (let round = 0; round < rounds; round++) {
        const beganMs = performance.now();
        found = (await findStranded(reader, holders, { config: CONFIG, policy, nowMs: NOW }))
          .length;
        elapsedMs.push(performance.now() - beganMs);
      }
      measured.push({ what, found, ms: median(elapsedMs) });
    }
    return measured;
  } finally {
    await close();
  }
}

/** Each host has an account, and half of them have renewed. A fifth are devices with their own EAB key. */
function recordsAt(at: number, count: number): readonly StoredRecord[] {
  const hosts = Math.ceil((2 * count) / 3);
  const host = at % hosts;
  // Real IDs are random, so their order is not that of the expiries.
  const id = ((host * 2_654_435_761) % 2 ** 32).toString(36);
  const isDevice = host % 5 === 0;
  const from = (at / count - 1) * 2_000;
  const sample = { from, to: from + 2_160, der: DER, isDevice };
  const certificate = heldBy(3 * at + 1, id, [`h${host}.east.test`], sample);
  if (at >= hosts) return [certificate];
  const account = accountOf(3 * at + 2, id, isDevice ? id : undefined);
  return [certificate, account, ...(isDevice ? [eabKeyOf(3 * at + 3, id)] : [])];
}

function render(measured: readonly Measured[]): string {
  const rows = measured.map(({ what, found, ms }) => [what, String(found), figure(ms)]);
  return `${table([['', 'found', 'ms'], ...rows])}\n`;
}
