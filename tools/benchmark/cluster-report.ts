// Formats the results of the cluster benchmark. Pure.

import type { LoadResult } from '../load/load.ts';
import { figure, median, percentile, table } from './report.ts';

export interface ClusterPart {
  readonly name: 'one node' | 'one node before' | 'cluster' | 'cluster, sticky' | 'cluster before';
  readonly nodes: number;
  readonly result: LoadResult;
  readonly serverCpuMs: number;
  readonly clientCpuMs: number;
  readonly othersCpuMs: number;
  /** The highest resident memory of any node since its start. */
  readonly peakBytes: number;
}

export interface ClusterResult {
  /** The options that the report shows. The JSON output has all of them. */
  readonly options: {
    readonly nodes: number;
    readonly clients: number;
    readonly seconds: number;
    readonly rounds: number;
  };
  readonly isInMemory: boolean;
  readonly parts: readonly ClusterPart[];
  /** For each write under load, the time from its response until every node had stored it. */
  readonly replicationMs: readonly number[];
  readonly failures: readonly string[];
}

export interface ClusterSummary {
  readonly name: ClusterPart['name'];
  readonly nodes: number;
  readonly certsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly serverCpuMsPerCert: number;
  readonly clientCpuMsPerCert: number;
  readonly peakBytes: number;
  readonly othersPercent: number;
  readonly requestsPerCert: number;
  readonly failures: number;
}

const COMPARED = [
  ['Rate', 'certsPerSecond'],
  ['CPU time', 'serverCpuMsPerCert'],
  ['Peak memory', 'peakBytes'],
] as const;

/** Medians over the rounds and the peak memory, per kind of part. */
export function summarizeCluster(parts: readonly ClusterPart[]): readonly ClusterSummary[] {
  return Array.from(Map.groupBy(parts, ({ name }) => name).values(), (group) => {
    const middle = (read: (part: ClusterPart) => number): number => median(group.map(read));
    const count = ({ result }: ClusterPart): number => result.latenciesMs.length;
    const { name, nodes } = group[0]!;
    return {
      name,
      nodes,
      certsPerSecond: middle((part) => count(part) / (part.result.elapsedMs / 1000)),
      p50Ms: middle(({ result }) => percentile(result.latenciesMs, 50)),
      p99Ms: middle(({ result }) => percentile(result.latenciesMs, 99)),
      serverCpuMsPerCert: middle((part) => part.serverCpuMs / count(part)),
      clientCpuMsPerCert: middle((part) => part.clientCpuMs / count(part)),
      peakBytes: Math.max(...group.map(({ peakBytes }) => peakBytes)),
      othersPercent: middle(({ othersCpuMs, serverCpuMs, clientCpuMs }) => {
        return (100 * othersCpuMs) / (othersCpuMs + serverCpuMs + clientCpuMs);
      }),
      requestsPerCert: middle((part) => part.result.requests / count(part)),
      failures: group.reduce((sum, { result }) => sum + result.failures.length, 0),
    };
  });
}

/** The whole report as text. */
export function renderCluster(result: ClusterResult): string {
  const { options, failures } = result;
  const summaries = summarizeCluster(result.parts);
  const of = (name: ClusterPart['name']) => summaries.find((one) => one.name === name);
  const rate = (name: ClusterPart['name']): number => of(name)?.certsPerSecond ?? Number.NaN;
  const share = (100 * rate('cluster')) / rate('one node');
  const now = of('cluster')?.serverCpuMsPerCert;
  const sticky = of('cluster, sticky')?.serverCpuMsPerCert;
  const compared = [
    ['on one node', of('one node'), of('one node before')],
    ['in the cluster', of('cluster'), of('cluster before')],
  ] as const;
  const changes = compared.flatMap(([where, after, before]) => {
    if (after === undefined || before === undefined) return [];
    return COMPARED.map(([label, key]) => {
      return `${label} ${where}: ${figure(after[key] / before[key])} times that of the other checkout.`;
    });
  });
  const lines = [
    `Issuance through ${options.nodes} nodes: ${figure(share)} % of one node's throughput.`,
    ...changes,
    ...(now && sticky ? [`With sticky clients: ${figure(sticky / now)} of the CPU time.`] : []),
    `Under load, a write reached every node in a median of ${figure(median(result.replicationMs))} ms.`,
  ];
  const legend = `Medians over ${options.rounds} interleaved rounds of ${options.seconds} s, ${options.clients} clients, HTTPS.
Unless sticky, every request goes to a random node, so all but 1 in ${options.nodes} carry
another node's nonce. others: CPU time of everything but these servers and the
client, as a share of all that was used.`;
  const list = failures.map((failure) => `\n  ${failure}`).join('');
  const verdict = failures.length === 0 ? 'No failures.' : `${failures.length} FAILURES${list}`;
  const tmpfs = result.isInMemory ? ['The databases were on tmpfs; use --dir.'] : [];
  return `${[resultTable(summaries), lines.join('\n'), legend, ...tmpfs, verdict].join('\n\n')}\n`;
}

function resultTable(summaries: readonly ClusterSummary[]): string {
  const head = [
    ['load', 'certs/s', 'p50', 'p99', 'server', 'client', 'peak', 'others', 'requests'],
    ['', '', 'ms', 'ms', 'CPU ms', 'CPU ms', 'MiB', '%', ''],
  ];
  const rows = summaries.map((row) => [
    row.name,
    figure(row.certsPerSecond),
    figure(row.p50Ms),
    figure(row.p99Ms),
    figure(row.serverCpuMsPerCert),
    figure(row.clientCpuMsPerCert),
    figure(row.peakBytes / 2 ** 20),
    figure(row.othersPercent),
    figure(row.requestsPerCert),
  ]);
  return table([...head, ...rows]);
}
