// Detects that a node was rebuilt. A node that loses its database returns with a new ID, so its old
// ID would otherwise stay a member that never answers. A member is *displaced* by a successor if
//
// 1. the successor has answered one of our own calls at the member's URL (a caller can claim any
//    URL), and
// 2. we have not heard from the member since we first heard from the successor's current process,
//    or for five minutes. So two running nodes that share a URL, by mistake or behind a load
//    balancer, displace each other at most until the next message.
//
// This node stops calling a displaced member. If it stays silent, replacement.ts tells the cluster.
// Invariant: nothing here is durable, and any message from a member ends its displacement.

/** A member's last messages can arrive after its successor's first, so they count only this long. */
const OVERLAP_MS = 300_000;

/** When a node was heard from. `first` and `last` count messages, so that no two are equal. */
interface Signs {
  readonly first: number;
  readonly last: number;
  /** Undefined if only another node heard from it. */
  readonly lastMonoMs: number | undefined;
}

interface Displacement {
  readonly successor: string;
  silentSinceMonoMs: number | undefined;
}

export class RebuildDetector {
  readonly #signs = new Map<string, Signs>();
  /** The URL at which each node last answered a call. */
  readonly #urls = new Map<string, string>();
  readonly #displaced = new Map<string, Displacement>();
  #count = 0;

  successorOf(node: string): string | undefined {
    return this.#displaced.get(node)?.successor;
  }

  answeredAt(node: string): string | undefined {
    return this.#urls.get(node);
  }

  /** Notes that a node is alive. Returns true if it was displaced. */
  noteContact(node: string, monoMs: number | undefined): boolean {
    const last = ++this.#count;
    const { first = last, lastMonoMs } = this.#signs.get(node) ?? {};
    this.#signs.set(node, { first, last, lastMonoMs: monoMs ?? lastMonoMs });
    return this.#displaced.delete(node);
  }

  /**
   * Notes that a node that was just heard from answered at `url`, where `expected` were thought to
   * be. Returns true if that displaces any of them.
   */
  answered(successor: string, url: string, expected: readonly string[]): boolean {
    this.#urls.set(successor, url);
    const before = this.#displaced.size;
    const { first, lastMonoMs: nowMs = 0 } = this.#signs.get(successor)!;
    for (const node of expected) {
      const { last = 0, lastMonoMs } = this.#signs.get(node) ?? {};
      const overlaps = last > first && nowMs < (lastMonoMs ?? Infinity) + OVERLAP_MS;
      if (overlaps || this.successorOf(node) === successor) continue;
      this.#displaced.set(node, { successor, silentSinceMonoMs: lastMonoMs });
    }
    return this.#displaced.size > before;
  }

  /**
   * The members that `successor` has displaced and that have been silent for `silenceMs`. For one
   * that was never heard from, the silence begins with the first call of this method.
   */
  overdue(successor: string, monoMs: number, silenceMs: number): readonly string[] {
    const overdue: string[] = [];
    for (const [node, displacement] of this.#displaced) {
      if (displacement.successor !== successor) continue;
      displacement.silentSinceMonoMs ??= monoMs;
      if (monoMs - displacement.silentSinceMonoMs >= silenceMs) overdue.push(node);
    }
    return overdue;
  }

  /** A node has restarted, so it may have taken the URL back from a node that came after it. */
  restarted(node: string): void {
    this.#signs.delete(node);
  }

  /** A node has announced a new URL, so it may no longer be where it was displaced. */
  moved(node: string): void {
    this.#urls.delete(node);
    this.#displaced.delete(node);
  }

  /** A node is no longer a member. If it returns, it counts as a newcomer. */
  forget(node: string): void {
    this.moved(node);
    this.#signs.delete(node);
    for (const [other, { successor }] of this.#displaced) {
      if (successor === node) this.#displaced.delete(other);
    }
  }
}
