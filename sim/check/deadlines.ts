// The open waits of one process, each with its bound on the stopwatch of traffic.ts.

import type { Traffic } from './traffic.ts';

/** A duty completes the sentence "the node has not ...". */
export class Deadlines<Duty extends string> {
  readonly #open = new Map<Duty, { readonly sinceMs: number; readonly limitMs: number }>();
  readonly #traffic: Traffic;

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
  }

  /** Begins the wait unless it is open, or ends it if it is not due. */
  set(duty: Duty, isDue: boolean, limitMs: number): void {
    if (!isDue) this.end(duty);
    else if (!this.#open.has(duty))
      this.#open.set(duty, { sinceMs: this.#traffic.stopwatchMs, limitMs });
  }

  end(duty: Duty): void {
    this.#open.delete(duty);
  }

  clear(): void {
    if (this.#open.size > 0) this.#open.clear();
  }

  /** Describes a wait that has outlasted its bound, once. `subject` follows the duty. */
  takeOverdue(subject = ''): string | undefined {
    for (const [duty, { sinceMs, limitMs }] of this.#open) {
      const waitedMs = this.#traffic.stopwatchMs - sinceMs;
      if (waitedMs <= limitMs) continue;
      this.end(duty);
      const what = `${duty} ${subject}`.trimEnd();
      return `has not ${what} after ${waitedMs} ms; the limit is ${limitMs} ms`;
    }
    return undefined;
  }
}
