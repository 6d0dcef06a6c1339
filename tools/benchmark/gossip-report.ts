// Formats the results of the gossip benchmark. Pure.

import { figure, percentile, table } from './report.ts';
import type { Visibility } from './visibility.ts';

export interface RoundCost {
  readonly held: number;
  readonly nodes: number;
  readonly changes: number;
  readonly rounds: number;
  readonly bytes: number;
  readonly messages: number;
  /** Summed over both nodes and all threads. */
  readonly cpuMs: number;
}

export interface GossipResult {
  readonly isInMemory: boolean;
  readonly rounds: readonly RoundCost[];
  readonly visibility: readonly Visibility[];
  readonly failures: readonly string[];
}

/**
 * For each cluster size, the cost of an idle round with the most records divided by its cost with
 * the fewest. About 1 means that the cost does not depend on the record count.
 */
export function idleRatios(
  rounds: readonly RoundCost[],
): readonly { readonly nodes: number; readonly bytes: number; readonly cpu: number }[] {
  const idle = rounds.filter(({ changes }) => changes === 0);
  return [...new Set(idle.map(({ nodes }) => nodes))].map((nodes) => {
    const same = idle.filter((round) => round.nodes === nodes).sort((a, b) => a.held - b.held);
    const min = same[0]!;
    const max = same.at(-1)!;
    return { nodes, bytes: max.bytes / min.bytes, cpu: max.cpuMs / min.cpuMs };
  });
}

/** The whole report as text. */
export function renderGossip(result: GossipResult): string {
  const { failures, rounds, visibility } = result;
  const tmpfs = result.isInMemory ? ['The databases were on tmpfs; use --dir.'] : [];
  const list = failures.map((failure) => `\n  ${failure}`).join('');
  const verdict = failures.length === 0 ? 'No failures.' : `${failures.length} FAILURES${list}`;
  const blocks = [
    roundTable(rounds),
    ratioLines(rounds),
    visibilityTable(visibility),
    LEGEND,
    ...tmpfs,
    verdict,
  ];
  return `${blocks.join('\n\n')}\n`;
}

const LEGEND = `A round: one node syncs with another until both have the same records; real encryption and SQLite files,
both nodes in one process, without HTTP. bytes: bodies both ways. CPU: both nodes, all threads.
visible: from the response to a client until every node's database has the account; nodes are
processes on this host. others: CPU time of everything else, as a share of all that was used.`;

function roundTable(rounds: readonly RoundCost[]): string {
  const rows = rounds.map(({ held, nodes, changes, bytes, messages, cpuMs }) => [
    String(held),
    String(nodes),
    String(changes),
    figure(messages),
    figure(bytes),
    changes === 0 ? '' : figure(bytes / changes),
    figure(cpuMs),
    changes === 0 ? '' : figure((1000 * cpuMs) / changes),
  ]);
  const head = [
    'records',
    'nodes',
    'changes',
    'messages',
    'bytes',
    'bytes/change',
    'CPU ms',
    'µs/change',
  ];
  return table([head, ...rows]);
}

function ratioLines(rounds: readonly RoundCost[]): string {
  const held = rounds.map((round) => round.held);
  const min = Math.min(...held);
  const max = Math.max(...held);
  const lines = idleRatios(rounds).map(({ nodes, bytes, cpu }) => {
    return `  ${nodes} nodes: ${figure(bytes)} times the bytes, ${figure(cpu)} times the CPU`;
  });
  return [`An idle round with ${max} records, relative to one with ${min}:`, ...lines].join('\n');
}

function visibilityTable(visibility: readonly Visibility[]): string {
  const rows = visibility.map(({ nodes, load, everywhereMs, ...rest }) => [
    `${nodes} nodes, ${load}`,
    String(everywhereMs.length),
    ...[50, 90, 99, 100].map((p) => figure(percentile(everywhereMs, p))),
    figure(rest.certsPerSecond),
    figure(rest.othersPercent),
  ]);
  const head = ['visible, ms', 'writes', 'p50', 'p90', 'p99', 'max', 'certs/s', 'others %'];
  return table([head, ...rows]);
}
