// Adds up named counts over many runs, and prints them as the rows of a table.

import { add } from '../../trace/recorder.ts';

export class Totals {
  readonly #runs = new Map<string, number>();
  readonly #times = new Map<string, number>();

  /** The number of distinct names. */
  get size(): number {
    return this.#runs.size;
  }

  /** Adds the counts of one run. */
  add(counts: { readonly [name: string]: number }): void {
    for (const [name, times] of Object.entries(counts)) {
      add(this.#runs, name, 1);
      add(this.#times, name, times);
    }
  }

  /** Those of `names` that no run has counted. */
  missing(names: readonly string[]): readonly string[] {
    return [...new Set(names)].filter((name) => !this.#runs.has(name));
  }

  /** For each name: the number of runs, the total count, and the name after `prefix`. */
  rows(prefix = ''): readonly string[] {
    return [...this.#runs.keys()].sort().map((name) => {
      return Totals.row(this.#runs.get(name)!, this.#times.get(name)!, prefix + name);
    });
  }

  static row(runs: number | string, times: number | string, name: string): string {
    return `${String(runs).padStart(6)}${String(times).padStart(9)}  ${name}`;
  }
}
