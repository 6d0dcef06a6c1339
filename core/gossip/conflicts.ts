// Tracks peers that hold a certificate with a different order, account or names than ours, because
// a Byzantine member misled one of us. Each keeps its version, so the digests differ permanently.
// Invariant: a full sync cannot repair that, so it runs only occasionally, not in every round.
// Never here: detecting a conflict (the `Validator` in contract.ts).

/** Further peers are treated as having no conflict. */
const MAX_PEERS = 256;
const PAUSE_MS = 3_600_000;

export class Conflicts {
  /** For each peer, the earliest time of the next full sync, monotonic ms. */
  readonly #notBefore = new Map<string, number>();

  note(peer: string, monoMs: number): void {
    if (this.#notBefore.has(peer) || this.#notBefore.size >= MAX_PEERS) return;
    this.#notBefore.set(peer, monoMs + PAUSE_MS);
  }

  /** Whether a digest mismatch with this peer should start a full sync now. */
  mayReconcile(peer: string, monoMs: number): boolean {
    const notBefore = this.#notBefore.get(peer);
    if (notBefore === undefined) return true;
    if (monoMs < notBefore) return false;
    this.#notBefore.set(peer, monoMs + PAUSE_MS);
    return true;
  }
}
