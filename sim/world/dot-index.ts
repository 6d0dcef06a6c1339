// Indexes records by dot, as one sorted list per origin, to find those that a peer has not seen.
// Invariant: `after` returns only current records, each once, in sequence order.

import type { Origin, StoredRecord } from '../../core/crdt/record.ts';

interface Log {
  /** Sorted by sequence number; undefined where a record was removed or has a new dot. */
  entries: (StoredRecord | undefined)[];
  numbers: number[];
  holes: number;
}

/** A list is compacted when its holes exceed both this number and half of its length. */
const HOLES = 32;

export class DotIndex {
  readonly #logs = new Map<Origin, Log>();

  add(record: StoredRecord): void {
    const { origin, seq } = record.dot;
    let log = this.#logs.get(origin);
    if (log === undefined) {
      log = { entries: [], numbers: [], holes: 0 };
      this.#logs.set(origin, log);
    }
    const at = firstFrom(log.numbers, seq);
    if (at === log.numbers.length) {
      log.numbers.push(seq);
      log.entries.push(record);
    } else if (log.numbers[at] === seq && log.entries[at] === undefined) {
      log.entries[at] = record;
      log.holes--;
    } else {
      // Two records with one dot (which checkers report) are both kept, as a table would keep them.
      log.numbers.splice(at, 0, seq);
      log.entries.splice(at, 0, record);
    }
  }

  remove(record: StoredRecord): void {
    const log = this.#logs.get(record.dot.origin);
    if (log === undefined) return;
    const { seq } = record.dot;
    for (let at = firstFrom(log.numbers, seq); log.numbers[at] === seq; at++) {
      if (log.entries[at] !== record) continue;
      log.entries[at] = undefined;
      log.holes++;
      break;
    }
    if (log.holes > HOLES && log.holes * 2 > log.entries.length) close(log);
  }

  after(origin: Origin, afterSeq: number, limit: number): readonly StoredRecord[] {
    const log = this.#logs.get(origin);
    if (log === undefined) return [];
    const found: StoredRecord[] = [];
    for (let at = firstFrom(log.numbers, afterSeq + 1); at < log.entries.length; at++) {
      if (found.length === limit) break;
      const record = log.entries[at];
      if (record !== undefined) found.push(record);
    }
    return found;
  }
}

/** Index of the first number that is at least `seq`. */
function firstFrom(numbers: readonly number[], seq: number): number {
  let low = 0;
  let high = numbers.length;
  if (high > 0 && numbers[high - 1]! < seq) return high;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (numbers[middle]! < seq) low = middle + 1;
    else high = middle;
  }
  return low;
}

function close(log: Log): void {
  const kept = log.entries.flatMap((entry, at) => (entry === undefined ? [] : [at]));
  log.numbers = kept.map((at) => log.numbers[at]!);
  log.entries = kept.map((at) => log.entries[at]);
  log.holes = 0;
}
