// Formats the results of the issuance log benchmark. Pure.

import { figure, mebibytes, table } from './report.ts';

export interface LogReading {
  /** Entries of the log. */
  readonly entries: number;
  /** CPU time of all threads per backfilled entry. */
  readonly takenInUs: number;
  /** The same per new certificate, including the write itself. */
  readonly appendedUs: number;
  /** From startup until the node knows which certificates are missing from the log. */
  readonly startUs: number;
  /** An inclusion proof for an entry, in the subtree that it was appended with. */
  readonly proofUs: number;
  /** A consistency proof from an earlier size. */
  readonly growthUs: number;
  readonly tileUs: number;
  /** JavaScript heap size when idle. */
  readonly heapBytes: number;
}

export interface LogResult {
  readonly isInMemory: boolean;
  readonly readings: readonly LogReading[];
}

export function renderLog({ readings, isInMemory }: LogResult): string {
  const head = [
    'entries',
    'backfill µs',
    'append µs',
    'start ms',
    'inclusion µs',
    'consistency µs',
    'tile µs',
    'heap MiB',
  ];
  const rows = readings.map((reading) => [
    String(reading.entries),
    ...TIMES.map((name) => figure(name === 'startUs' ? reading[name] / 1000 : reading[name])),
    mebibytes(reading.heapBytes),
  ]);
  const tmpfs = isInMemory ? ['The databases were on tmpfs; use --dir.'] : [];
  return `${[table([head, ...rows]), ratioLine(readings), LEGEND, ...tmpfs].join('\n\n')}\n`;
}

const TIMES = ['takenInUs', 'appendedUs', 'startUs', 'proofUs', 'growthUs', 'tileUs'] as const;

const LEGEND = `backfill: CPU time of all threads per entry, for certificates that are older than the log.
append: the same for a new certificate, including its write.
start: from a restart until the node knows which certificates are missing from the log.
inclusion: an inclusion proof, as in a certificate from the log's own CA.
consistency: a consistency proof, as cosigners require. Its cost grows with the height of the tree.
heap: when idle, after a garbage collection.`;

/** The ratio of each figure at the larger size to its value at the smaller one. */
function ratioLine([small, large]: readonly LogReading[]): string {
  if (small === undefined || large === undefined) return '';
  const ratios = [...TIMES, 'heapBytes' as const].map((name) => figure(large[name] / small[name]));
  return `ratios: ${ratios.join(', ')}`;
}
