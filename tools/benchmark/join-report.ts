// Formats the results of the join benchmark. Pure.

import type { LoadResult } from '../load/load.ts';
import { figure, mebibytes, percentile, table } from './report.ts';

export interface JoinResult {
  /** The options that the report shows. The JSON output has all of them. */
  readonly options: {
    readonly nodes: number;
    readonly clients: number;
  };
  readonly isInMemory: boolean;
  /** Records the first node held when the new one was started. */
  readonly records: number;
  /** From the start of the new process. */
  readonly listeningMs: number;
  readonly readyMs: number;
  readonly inSyncMs: number;
  /** The time from the end of the load until both digests matched. */
  readonly equalMs: number;
  readonly bytes: number;
  readonly server: Usage;
  readonly joiner: Usage;
  readonly clientCpuMs: number;
  readonly othersCpuMs: number;
  readonly baseline: LoadResult;
  readonly during: LoadResult;
  readonly failures: readonly string[];
}

/** For this build, then for the one of `--before`. */
export type JoinResults = readonly [JoinResult, ...JoinResult[]];

type Row<T> = readonly [name: string, unit: string, read: (from: T) => string];

interface Usage {
  readonly beforeBytes: number;
  readonly peakBytes: number;
  readonly cpuMs: number;
}

const JOIN_ROWS: readonly Row<JoinResult>[] = [
  ['until it listens', 's', ({ listeningMs }) => seconds(listeningMs)],
  ['until it is ready', 's', ({ readyMs }) => seconds(readyMs)],
  ['until it is in sync, under load', 's', ({ inSyncMs }) => seconds(inSyncMs)],
  ['until digests are equal, after the load', 's', ({ equalMs }) => seconds(equalMs)],
  [
    'records per second, once it listens',
    '',
    ({ records, inSyncMs, listeningMs }) => figure((1000 * records) / (inSyncMs - listeningMs)),
  ],
  ['bytes on the wire per record', '', ({ bytes, records }) => figure(bytes / records)],
  ['RSS of the first node, before', 'MiB', ({ server }) => mebibytes(server.beforeBytes)],
  ['RSS of the first node, growth to its peak', 'MiB', ({ server }) => growth(server)],
  ['RSS of the new node, once it listens', 'MiB', ({ joiner }) => mebibytes(joiner.beforeBytes)],
  ['RSS of the new node, growth to its peak', 'MiB', ({ joiner }) => growth(joiner)],
  ['CPU of the first node per record, with the load', 'µs', (run) => cpuUs(run.server, run)],
  ['CPU of the new node per record', 'µs', (run) => cpuUs(run.joiner, run)],
  ['CPU of the load client', 's', ({ clientCpuMs }) => seconds(clientCpuMs)],
  ['CPU of everything else', 's', ({ othersCpuMs }) => seconds(othersCpuMs)],
];

/** An order lasts from its first request until the client has the certificate. */
const LOAD_ROWS: readonly Row<LoadResult>[] = [
  ['orders per second', '', (load) => figure((1000 * load.latenciesMs.length) / load.elapsedMs)],
  ['order p50', 'ms', ({ latenciesMs }) => figure(percentile(latenciesMs, 50))],
  ['order p99', 'ms', ({ latenciesMs }) => figure(percentile(latenciesMs, 99))],
  ['slowest order', 'ms', ({ latenciesMs }) => figure(percentile(latenciesMs, 100))],
  ['request p50', 'ms', ({ requestMs }) => figure(percentile(requestMs, 50))],
  ['request p99', 'ms', ({ requestMs }) => figure(percentile(requestMs, 99))],
  ['slowest request', 'ms', ({ requestMs }) => figure(percentile(requestMs, 100))],
];

/** The whole report as text. */
export function renderJoin(results: JoinResults): string {
  const [{ records, options, isInMemory }] = results;
  const section = <T>(title: string, rows: readonly Row<T>[], builds: readonly T[]): string => {
    const lines = rows.map(([name, unit, read]) => [name, unit, ...builds.map(read)]);
    return table([[title, '', ...['this build', 'before'].slice(0, builds.length)], ...lines]);
  };
  const cluster = `a cluster of ${options.nodes} with ${records} records`;
  const clients = `${options.clients} clients on the first node`;
  const baselines = results.map(({ baseline }) => baseline);
  const loads = results.map(({ during }) => during);
  const sections = [
    section(`a node joins ${cluster}`, JOIN_ROWS, results),
    section(`${clients}, without a join`, LOAD_ROWS, baselines),
    section(`${clients}, during the join`, LOAD_ROWS, loads),
  ];
  const tmpfs = isInMemory ? ['The databases were on tmpfs; use --dir.'] : [];
  const failures = results.flatMap((result) => result.failures);
  const list = failures.map((failure) => `\n  ${failure}`).join('');
  const verdict = failures.length === 0 ? 'No failures.' : `${failures.length} FAILURES${list}`;
  return `${[...sections, ...tmpfs, verdict].join('\n\n')}\n`;
}

function seconds(ms: number): string {
  return figure(ms / 1000);
}

function cpuUs({ cpuMs }: Usage, { records }: JoinResult): string {
  return figure((cpuMs * 1000) / records);
}

function growth({ beforeBytes, peakBytes }: Usage): string {
  return mebibytes(peakBytes - beforeBytes);
}
