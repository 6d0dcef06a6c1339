// Spreads a burst of requests over turns of the event loop. A turn handles all input that is ready,
// which takes up to a second when hundreds of clients send at once. A write needs about six turns on
// two nodes to reach a second disk, so long turns make its acknowledgement time out.
// Invariant: requests start in order, and one waits only in a turn that has spent its time slice.

/** How long one turn may start requests. Finishing them takes several times as long again. */
export const SLICE_MS = 6;
/** Beyond this backlog, requests run at once, which makes the node read its sockets more slowly. */
export const MAX_BACKLOG = 10_000;

export class Pacer {
  readonly #monoMs: () => number;
  /** Oldest first. */
  readonly #backlog: (() => void)[] = [];
  /** Undefined until the first request of a turn. */
  #sliceEndMs: number | undefined;

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  /** Calls `start` now, or in a later turn if this one has no time left. */
  run(start: () => void): void {
    this.#backlog.push(start);
    if (this.#sliceEndMs === undefined) this.#beginSlice();
    else if (this.#monoMs() < this.#sliceEndMs || this.#backlog.length > MAX_BACKLOG) this.#next();
  }

  #beginSlice(): void {
    const endMs = this.#monoMs() + SLICE_MS;
    this.#sliceEndMs = endMs;
    do this.#next();
    while (this.#backlog.length > 0 && this.#monoMs() < endMs);
    // Scheduled last, so that the commit of these requests starts before the next slice.
    setImmediate(() => {
      this.#sliceEndMs = undefined;
      if (this.#backlog.length > 0) this.#beginSlice();
    });
  }

  #next(): void {
    this.#backlog.shift()!();
  }
}
