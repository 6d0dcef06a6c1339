// Formats the results of the issuance log benchmark. Pure.

import { figure, mebibytes, table } from './report.ts';

export interface LogReading {
  /** Entries of the log. */
  readonly entries: number;
  /** CPU time of all threads per backfilled entry. */
  readonly takenInUs: number;
  /** The same per new certificate, including the write itself. */
  readonly appendedUs: number;
  /** From startup until the node knows which certificates the log lacks. */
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
    'taken in µs',
    'appended µs',
    'start ms',
    'proof µs',
    'growth µs',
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

const LEGEND = `taken in: CPU of all threads for an entry whose certificate was there before the log.
appended: the same for a certificate written now, with writing it. start: until a node that was started
again knows what the log lacks. proof: that an entry is in the log, as a certificate of the log's CA has
it. growth: that the log has only grown since a size, as cosigners want it; this grows with the levels of
the tree. Heap at rest, after a collection.`;

/** The ratio of each figure at the larger size to its value at the smaller one. */
function ratioLine([small, large]: readonly LogReading[]): string {
  if (small === undefined || large === undefined) return '';
  const ratios = [...TIMES, 'heapBytes' as const].map((name) => figure(large[name] / small[name]));
  return `ratios: ${ratios.join(', ')}`;
}
