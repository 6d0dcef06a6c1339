// The growth benchmark: plays years of a site with 24-hour certificates, and shows whether the
// database's size levels off.
// Invariant: one server process issues every certificate over ACME and prunes by itself. Only its
// clocks are manipulated: they skip ahead after each week's certificates.

import { rmSync, statSync } from 'node:fs';
import { DAY_MS } from '../../core/lib/time.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { createNode } from '../load/akamu.ts';
import { requestFor } from '../load/csr-pool.ts';
import { openClients } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import { getAdminText } from '../rig/admin.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { ShiftedClock } from '../rig/shifted-clock.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { mebibytes, table } from './report.ts';

const OPTIONS = {
  years: integer('years', 3, [1, 9], 'years to simulate'),
  hosts: integer('hosts', 4, [1, 256], 'hosts that renew a 24-hour certificate every 16 hours'),
  retentionDays: integer('retention', 365, [30, 3650], 'days to keep expired certificates'),
  directory: DIRECTORY,
};

type GrowthOptions = Values<typeof OPTIONS>;

export const growthBenchmark: Benchmark<typeof OPTIONS, GrowthResult> = {
  name: 'growth',
  summary: "the database's size over years of operation",
  options: OPTIONS,
  run: runGrowth,
  render: renderGrowth,
};

type Reading = ReturnType<typeof measureDatabase> & {
  readonly year: number;
  readonly issued: number;
};

export interface GrowthResult {
  readonly options: GrowthOptions;
  readonly readings: readonly Reading[];
}

/** Clients renew after two thirds of a certificate's lifetime. */
const RENEWALS_PER_WEEK = 10.5;
const WEEKS_PER_YEAR = 52;

async function runGrowth(
  options: GrowthOptions,
  print: (line: string) => void,
): Promise<GrowthResult> {
  const { hosts, years, retentionDays } = options;
  const testbed = await openTestbed(options.directory);
  const clock = new ShiftedClock(testbed.directory);
  const settings = {
    clock,
    validityDays: 1,
    // The lease must outlast the small skips in `hasPruned`.
    gossip: { interval_secs: 1, ownership_ttl_secs: 3600 },
    server: { certificate_retention_days: retentionDays },
  };
  const node = await createNode(testbed, 'site', settings);
  const readings: Reading[] = [];
  let clients: readonly AcmeClient[] = [];
  try {
    await node.start();
    await node.until('start pruning', () => confirmPruning(node));
    const load = { name: 'growth', workers: hosts, accounts: hosts };
    clients = await openClients(load, node.directoryUrl, testbed.responder.keyAuthorizations);
    for (let week = 1, renewals = 0; week <= years * WEEKS_PER_YEAR; week++) {
      await clock.skip(7 * DAY_MS);
      await node.untilReady();
      for (; renewals < week * RENEWALS_PER_WEEK; renewals++) {
        await Promise.all(
          clients.map((each, host) => each.issue(requestFor(`h${host}.bench.test`))),
        );
      }
      await node.until('prune', () => hasPruned(node, clock));
      if (week % (WEEKS_PER_YEAR / 2) !== 0) continue;
      const year = week / WEEKS_PER_YEAR;
      const issued = renewals * hosts;
      readings.push({ year, issued, ...measureDatabase(node) });
      print(`year ${year}: ${issued} issued, ${readings.at(-1)!.stored} stored`);
    }
    return { options, readings };
  } finally {
    for (const client of clients) client.close();
    await node.kill();
    testbed.close();
  }
}

function renderGrowth({ options, readings }: GrowthResult): string {
  const rows = readings.map((each) => [
    ...[each.year, each.issued, each.stored].map(String),
    ...[each.dataBytes, each.auditBytes].map(mebibytes),
  ]);
  return `${table([['year', 'issued', 'stored', 'data MiB', 'audit MiB'], ...rows])}

${options.hosts} hosts; certificate_retention_days = ${options.retentionDays}.
data: a compacted copy of the SQLite file, without the audit log.
audit: a ring, which stops growing at about 300,000 entries.
`;
}

async function confirmPruning(node: AkamuProcess): Promise<boolean> {
  return (await node.command('cert', 'prune', '--yes')).includes('pruning in the background');
}

async function hasPruned(node: AkamuProcess, clock: ShiftedClock): Promise<boolean> {
  // The pruning job runs every few seconds, and first has to renew its lease.
  await clock.skip(2000);
  const text = await getAdminText(node, '/admin/retention');
  const { days, beforeMs, isPruning } = JSON.parse(text ?? '{}');
  return !isPruning && beforeMs > clock.nowMs - (days + 1) * DAY_MS;
}

/** Works on a compacted copy, from which it deletes the audit log to find that log's share. */
function measureDatabase(node: AkamuProcess) {
  const file = `${node.databaseFile}.copy`;
  const database = connectSqlite(node.databaseFile);
  database.exec(`VACUUM INTO '${file.replaceAll("'", "''")}'`);
  database.close();
  const totalBytes = statSync(file).size;
  const copy = connectSqlite(file);
  const stored = Number(
    copy.prepare("SELECT count(*) FROM records WHERE kind = 'certificate'").get(),
  );
  copy.exec("DELETE FROM records WHERE kind LIKE 'audit%'; VACUUM");
  copy.close();
  const dataBytes = statSync(file).size;
  rmSync(file);
  return { stored, dataBytes, auditBytes: totalBytes - dataBytes };
}
