// Spreads a burst of requests over turns of the event loop. A turn handles all input that is ready,
// which takes up to a second when hundreds of clients send at once. A write needs about six turns on
// two nodes to reach a second disk, so long turns make its acknowledgement time out.
// Invariant: requests start in order, and one waits only in a turn that has spent its time slice.

/** How long one turn may start requests. Shorter slices mean smaller commits and more syncs. */
export const SLICE_MS = 25;
/** Beyond this backlog, requests run at once, which makes the node read its sockets more slowly. */
export const MAX_BACKLOG = 10_000;

/** `waitedMs` is the time that the request has spent in the backlog. */
type Start = (waitedMs: number) => void;

export class Pacer {
  readonly #monoMs: () => number;
  /** Oldest first. */
  readonly #backlog: { readonly start: Start; readonly sinceMs: number }[] = [];
  /** Undefined until the first request of a turn. */
  #sliceEndMs: number | undefined;

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  /** Calls `start` now, or in a later turn if this one has no time left. */
  run(start: Start): void {
    const sinceMs = this.#monoMs();
    this.#backlog.push({ start, sinceMs });
    if (this.#sliceEndMs === undefined) this.#beginSlice(sinceMs);
    else if (sinceMs < this.#sliceEndMs || this.#backlog.length > MAX_BACKLOG) this.#next(sinceMs);
  }

  #beginSlice(beginMs: number): void {
    const endMs = beginMs + SLICE_MS;
    this.#sliceEndMs = endMs;
    for (let nowMs = beginMs; this.#backlog.length > 0 && nowMs < endMs; nowMs = this.#monoMs())
      this.#next(nowMs);
    // Scheduled last, so that the commit of these requests starts before the next slice.
    setImmediate(() => {
      this.#sliceEndMs = undefined;
      if (this.#backlog.length > 0) this.#beginSlice(this.#monoMs());
    });
  }

  #next(nowMs: number): void {
    const { start, sinceMs } = this.#backlog.shift()!;
    start(nowMs - sinceMs);
  }
}
