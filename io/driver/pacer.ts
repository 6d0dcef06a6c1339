// Spreads a burst of requests over turns of the event loop. A turn handles all input that is ready,
// which takes up to a second when hundreds of clients send at once. A write needs about six turns on
// two nodes to reach a second disk, so long turns make its acknowledgement time out.
// Requests start only once their turn has read all its sockets. Reading all and then handling all
// takes less CPU time than alternating, because each part's code stays in the processor's caches.
// Invariant: requests start in order, and one waits for a later turn only if this one's slice is spent.

/** How long one turn may start requests. Finishing them takes several times as long again. */
export const SLICE_MS = 6;
/** Beyond this backlog, requests run at once, which makes the node read its sockets more slowly. */
export const MAX_BACKLOG = 10_000;

export class Pacer {
  readonly #monoMs: () => number;
  /** Oldest first. */
  readonly #backlog: (() => void)[] = [];
  #isScheduled = false;

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  /** Calls `start` at the end of this turn, or in a later one if this one has no time left. */
  run(start: () => void): void {
    this.#backlog.push(start);
    if (this.#backlog.length > MAX_BACKLOG) this.#backlog.shift()!();
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#backlog.length === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      const endMs = this.#monoMs() + SLICE_MS;
      while (this.#backlog.length > 0 && this.#monoMs() < endMs) this.#backlog.shift()!();
      this.#isScheduled = false;
      // Scheduled last, so that the commit of these requests starts before the next slice.
      this.#schedule();
    });
  }
}
