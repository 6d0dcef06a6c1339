// The preview benchmark: how long the console and the command take to select a tenth of all certificates.
// Invariant: everything is measured from outside a real server process with an SQLite database.

import { UI } from '../../server/console/paths.ts';
import { fillDatabase, recordsFor } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode } from '../load/akamu.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  records: integer('records', 100_000, [100, 100_000], 'valid certificates'),
  rounds: integer('rounds', 3, [1, 100], 'rounds; medians are printed'),
  directory: DIRECTORY,
};

type PreviewOptions = Values<typeof OPTIONS>;

export const previewBenchmark: Benchmark<typeof OPTIONS, readonly Row[]> = {
  name: 'preview',
  summary: 'the preview of a revocation by filter, in the console and as a command',
  options: OPTIONS,
  run: runPreview,
  render: (rows) => {
    const cells = rows.map(({ what, found, ms }) => [what, String(found), figure(ms)]);
    return `${table([['preview', 'found', 'ms'], ...cells])}\n`;
  },
};

interface Row {
  readonly what: string;
  readonly found: number;
  readonly ms: number;
}

/** Matches every tenth name. No index can narrow it down. */
const NAME = '*7.bench.test';
const REASONS = { superseded: 4, keyCompromise: 1 };

async function runPreview(options: PreviewOptions, print: (line: string) => void) {
  const { records, rounds, directory } = options;
  const testbed = await openTestbed(directory);
  try {
    const node = await createNode(testbed, 'preview');
    await issueOnce(testbed, node);
    print(`filling a database with ${records} certificates`);
    const count = recordsFor(records);
    fillDatabase({ file: node.databaseFile, count, seed: 1, hash: hashOf(node) });
    await node.start();
    return await measure(node, rounds).finally(() => node.stop());
  } finally {
    testbed.close();
  }
}

async function measure(node: AkamuProcess, rounds: number): Promise<readonly Row[]> {
  const akamu = async (line: string) => {
    const args = [...line.split(' '), '--json', '--config', node.configFile];
    return JSON.parse(await runAkamu(args, node.directory));
  };
  const { token } = await akamu('operator create bench --role ca_ra');
  const headers = { Authorization: `Bearer ${token}` };
  const rows: Row[] = [];
  const time = async (what: string, run: () => Promise<number>): Promise<void> => {
    const times: number[] = [];
    let found = 0;
    for (let round = 0; round < rounds; round++) {
      const startMs = performance.now();
      found = await run();
      times.push(performance.now() - startMs);
    }
    rows.push({ what, found, ms: median(times) });
  };
  for (const [reason, code] of Object.entries(REASONS)) {
    await time(`console, ${reason}`, async () => {
      const url = `${node.adminUrl}${UI}/revoke?name=${NAME}&reason=${code}`;
      const response = await fetch(url, { headers });
      const page = await response.text();
      if (!response.ok) throw new Error(page);
      return page.split('data-title="Serial"').length - 1;
    });
    await time(`command, ${reason}`, async () => {
      const { revoked } = await akamu(`cert revoke --name ${NAME} --reason ${reason} --dry-run`);
      return revoked.length;
    });
  }
  return rows;
}
