// Lets a node that is stopping finish the requests that peers have forwarded to it, so that its
// final push includes their writes.
// Invariant: once `begin` was called, the endpoints accept no further forwarded request.

export class Handover {
  #hasBegun = false;
  readonly #inFlight = new Set<Promise<unknown>>();

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** Resolves when the requests accepted so far have ended. Each has a deadline of a few seconds. */
  async begin(): Promise<void> {
    this.#hasBegun = true;
    await Promise.allSettled(this.#inFlight);
  }

  /** Counts a forwarded request as in flight until its response is ready. */
  async track<T>(response: Promise<T>): Promise<T> {
    this.#inFlight.add(response);
    try {
      return await response;
    } finally {
      this.#inFlight.delete(response);
    }
  }
}
