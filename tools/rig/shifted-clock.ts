// Lets server processes skip time. A server preloads this module, which adds the offset in a file to
// its wall clock and its monotonic clock. Timers that are already set still take their real time.

import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** How long a server may use an offset before it reads the file again. */
const CACHE_MS = 10;

export class ShiftedClock {
  /** The Node.js arguments of a server that follows this clock. */
  readonly nodeArguments: readonly string[];
  readonly #file: string;
  #offsetMs = 0;

  constructor(directory: string) {
    this.#file = join(directory, 'clock-offset');
    const query = new URLSearchParams({ file: this.#file });
    this.nodeArguments = ['--import', `${import.meta.url}?${query}`];
    writeFileSync(this.#file, '0');
  }

  get nowMs(): number {
    return Date.now() + this.#offsetMs;
  }

  async skip(ms: number): Promise<void> {
    this.#offsetMs += ms;
    writeFileSync(`${this.#file}.new`, String(this.#offsetMs));
    renameSync(`${this.#file}.new`, this.#file);
    await sleep(2 * CACHE_MS);
  }
}

function follow(file: string): void {
  const wall = Date.now;
  const monotonic = performance.now.bind(performance);
  let offsetMs = 0;
  let readMs = -Infinity;
  const offset = (): number => {
    if (monotonic() - readMs > CACHE_MS) {
      readMs = monotonic();
      offsetMs = Number(readFileSync(file, 'utf8'));
    }
    return offsetMs;
  };
  const firstMs = offset();
  Date.now = () => wall() + offset();
  performance.now = () => monotonic() + offset() - firstMs;
}

const file = new URL(import.meta.url).searchParams.get('file');
if (file !== null) follow(file);
