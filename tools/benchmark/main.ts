// Entry point of the benchmark: reads the command line, runs, prints, sets the exit code.
// Invariant: standard output carries the result only; progress goes to standard error.

import { runCluster } from './cluster.ts';
import { renderCluster, summarizeCluster } from './cluster-report.ts';
import { renderCpu, runCpu } from './cpu.ts';
import { renderCrl, runCrl } from './crl.ts';
import { runGossip } from './gossip.ts';
import { renderGossip } from './gossip-report.ts';
import { renderGrowth, runGrowth } from './growth.ts';
import { renderIdle, runIdle } from './idle.ts';
import { renderImport, runImport } from './import.ts';
import { runIssuance } from './issuance.ts';
import { failuresOf, renderIssuance, summarize } from './issuance-report.ts';
import { runJoin } from './join.ts';
import { renderJoin } from './join-report.ts';
import { renderJournal, runJournal } from './journal.ts';
import { runLog } from './log.ts';
import { renderLog } from './log-report.ts';
import { type Options, parseOptions, UsageError, usage } from './options.ts';
import { renderOverload, runOverload } from './overload.ts';
import { renderRenewals, runRenewals } from './renewals.ts';
import { renderRepair, runRepair } from './repair.ts';
import { renderSearch, runSearch } from './search.ts';
import { renderSim, runSim } from './sim.ts';

const EXIT_FAILURE = 1;
const EXIT_USAGE = 2;

// Every Node.js process that a benchmark starts would parse these certificates first.
delete process.env['NODE_EXTRA_CA_CERTS'];
process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  try {
    return await run(parseOptions(args));
  } catch (error) {
    if (!(error instanceof UsageError)) {
      console.error(`FAILURE ${(error as Error).stack}`);
      return EXIT_FAILURE;
    }
    console.error(`${error.message}\n\n${usage}`);
    return EXIT_USAGE;
  }
}

async function run(options: Options): Promise<number> {
  if (options.command === 'help') {
    process.stdout.write(usage);
    return 0;
  }
  const print = (line: string): void => console.error(line);
  if (options.command === 'issuance') {
    const result = await runIssuance(options, print);
    const failures = failuresOf(result);
    const json = { ...result, summaries: summarize(result.parts), failures };
    process.stdout.write(options.asJson ? toJson(json) : renderIssuance(result));
    return failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'sim') {
    const result = runSim(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderSim(result));
    return result.failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'cpu') {
    const rows = await runCpu(options, print);
    process.stdout.write(options.asJson ? toJson({ options, rows }) : renderCpu(rows));
    return 0;
  }
  if (options.command === 'idle') {
    const rows = await runIdle(options, print);
    process.stdout.write(options.asJson ? toJson({ options, rows }) : renderIdle(rows));
    return 0;
  }
  if (options.command === 'crl') {
    const result = await runCrl(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderCrl(result));
    return 0;
  }
  if (options.command === 'journal') {
    const result = await runJournal(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderJournal(result));
    return 0;
  }
  if (options.command === 'import') {
    const result = await runImport(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderImport(result));
    return 0;
  }
  if (options.command === 'repair') {
    const result = await runRepair(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderRepair(result));
    return 0;
  }
  if (options.command === 'gossip') {
    const result = await runGossip(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderGossip(result));
    return result.failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'cluster') {
    const result = await runCluster(options, print);
    const summaries = summarizeCluster(result.parts);
    process.stdout.write(options.asJson ? toJson({ ...result, summaries }) : renderCluster(result));
    return result.failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'overload') {
    const rows = await runOverload(options, print);
    process.stdout.write(options.asJson ? toJson({ options, rows }) : renderOverload(rows));
    return rows.every(({ failures }) => failures.length === 0) ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'log') {
    const result = await runLog(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderLog(result));
    return 0;
  }
  if (options.command === 'renewals') {
    const result = await runRenewals(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderRenewals(result));
    return result.failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  if (options.command === 'search') {
    const result = await runSearch(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderSearch(result));
    return 0;
  }
  if (options.command === 'join') {
    const result = await runJoin(options, print);
    process.stdout.write(options.asJson ? toJson(result) : renderJoin(result));
    return result.failures.length === 0 ? 0 : EXIT_FAILURE;
  }
  const result = await runGrowth(options, print);
  process.stdout.write(options.asJson ? toJson(result) : renderGrowth(result));
  return 0;
}

function toJson(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
