// The journal benchmark: its size with many revocations, and what it adds to a start and a restore.
// Invariant: a replay counts only if the CRL then lists every revocation.

import { copyFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { readRevocationList } from '../chaos/revocation-list.ts';
import { fillDatabase, recordsFor } from '../database/fill.ts';
import { journalFileOf, untilJournaled } from '../database/journal-file.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode, programIn } from '../load/akamu.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { cpuMsOf, peakResidentBytesOf } from '../rig/process-usage.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, path, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  entries: integer('entries', 100_000, [1, 1_000_000], 'revoked certificates'),
  rounds: integer('rounds', 5, [1, 100], 'rounds of the ordinary start; medians are printed'),
  before: path('before', 'CHECKOUT', 'also measure the ordinary start of another built checkout'),
  directory: DIRECTORY,
};

type JournalOptions = Values<typeof OPTIONS>;

export const journalBenchmark: Benchmark<typeof OPTIONS, JournalResult> = {
  name: 'journal',
  summary: "the journal's size, and the time of a start and of a replay",
  options: OPTIONS,
  run: runJournal,
  render: renderJournal,
};

/** All figures count from the launch of the process. */
interface Start {
  readonly name: string;
  readonly ms: number;
  readonly cpuMs: number;
  readonly peakBytes: number;
  readonly progressLines: number;
}

export interface JournalResult {
  readonly options: JournalOptions;
  readonly bytes: number;
  readonly starts: readonly Start[];
}

const PROGRESS = 'replaying the journal';
const TIMEOUT_MS = 600_000;

async function runJournal(
  options: JournalOptions,
  print: (line: string) => void,
): Promise<JournalResult> {
  const { entries, rounds, before } = options;
  const testbed = await openTestbed(options.directory);
  const node = await createNode(testbed, 'journal');
  const builds = new Map([['an ordinary start', node]]);
  try {
    await issueOnce(testbed, node);
    print(`filling two databases with ${entries} certificates`);
    const backup = join(testbed.directory, 'backup.db');
    copyFileSync(node.databaseFile, backup);
    const fill = { count: recordsFor(entries), seed: 1, hash: hashOf(node) };
    fillDatabase({ ...fill, file: backup });
    fillDatabase({ ...fill, file: node.databaseFile, isRevoked: true });
    if (before !== undefined) {
      const other = await createNode(testbed, 'before', { program: programIn(before) });
      other.copyCa(node.caDirectory);
      copyFileSync(node.databaseFile, other.databaseFile);
      await measureStart('filling its journal', other, untilJournaled);
      await other.stop();
      builds.set('an ordinary start, before', other);
    }
    print('filling the journal');
    requireScan(node);
    const first = await measureStart('filling the first journal', node, untilJournaled);
    await node.stop();
    const bytes = statSync(journalFileOf(node)).size;
    print('starting');
    const starts = [first, ...(await measureOrdinaryStarts(builds, rounds))];
    print('replaying');
    starts.push(await measureReplay('a replay into a restored database', node, entries, backup));
    starts.push(await measureReplay('a replay into an empty database', node, entries));
    return { options, bytes, starts };
  } finally {
    for (const each of builds.values()) await each.kill();
    testbed.close();
  }
}

function renderJournal({ options, bytes, starts }: JournalResult): string {
  const titles = [`Node.js ${process.versions.node}`, 'ms', 'CPU ms', 'peak MiB', 'progress lines'];
  const lines = starts.map(({ name, ms, cpuMs, peakBytes, progressLines }) => {
    return [name, ...[ms, cpuMs, peakBytes / 2 ** 20].map(figure), String(progressLines)];
  });
  const size = `${options.entries} revocations make a journal of ${figure(bytes / 1e6)} MB`;
  return `${size}\n${table([titles, ...lines])}\n`;
}

/** Makes the next start fill the journal. Deleting that would end the history that the backup is from. */
function requireScan({ databaseFile }: AkamuProcess): void {
  const database = connectSqlite(databaseFile);
  database.exec("DELETE FROM meta WHERE key = 'boot'");
  database.close();
}

/** Medians, after one round that fills the caches. Every second round runs backwards. */
async function measureOrdinaryStarts(
  builds: ReadonlyMap<string, AkamuProcess>,
  rounds: number,
): Promise<readonly Start[]> {
  const samples: Start[] = [];
  for (let round = 0; round <= rounds; round++) {
    for (const [name, node] of round % 2 === 0 ? builds : [...builds].toReversed()) {
      const start = await measureStart(name, node);
      await node.stop();
      if (round > 0) samples.push(start);
    }
  }
  return [...builds.keys()].map((name) => {
    const own = samples.filter((each) => each.name === name);
    const of = (key: Exclude<keyof Start, 'name'>): number => median(own.map((each) => each[key]));
    const progressLines = of('progressLines');
    return { name, ms: of('ms'), cpuMs: of('cpuMs'), peakBytes: of('peakBytes'), progressLines };
  });
}

/** Replaces the stopped node's database with `backup`, or deletes it. */
async function measureReplay(
  name: string,
  node: AkamuProcess,
  entries: number,
  backup?: string,
): Promise<Start> {
  for (const suffix of ['', '-wal', '-shm']) rmSync(node.databaseFile + suffix, { force: true });
  if (backup !== undefined) copyFileSync(backup, node.databaseFile);
  const start = await measureStart(name, node);
  const listed = await countCrlEntries(node);
  if (listed !== entries) throw new Error(`after ${name}, the CRL has ${listed} entries`);
  await node.stop();
  return start;
}

/** Measures until the node is ready, and `finish` has returned. */
async function measureStart(
  name: string,
  node: AkamuProcess,
  finish?: (node: AkamuProcess) => Promise<void>,
): Promise<Start> {
  const logged = node.log().length;
  const launchedMs = performance.now();
  node.launch();
  await node.untilReady(TIMEOUT_MS);
  await finish?.(node);
  return {
    name,
    ms: performance.now() - launchedMs,
    cpuMs: cpuMsOf(node.pid),
    peakBytes: peakResidentBytesOf(node.pid),
    progressLines: node.log().slice(logged).split(PROGRESS).length - 1,
  };
}

/** The node returns 503 while a CRL takes more than ten seconds to build. */
async function countCrlEntries(node: AkamuProcess): Promise<number> {
  let count = 0;
  const isServed = async (): Promise<boolean> => {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(`${node.baseUrl}/ca/crl`, { signal });
    const der = new Uint8Array(await response.arrayBuffer());
    if (response.ok) count = readRevocationList(der).entries.size;
    return response.ok;
  };
  await node.until('serve its CRL', isServed, TIMEOUT_MS);
  return count;
}
