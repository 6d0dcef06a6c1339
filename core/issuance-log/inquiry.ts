// What the other nodes say of the next batch when this one may have missed its choice.
// A batch is taken when a node has it in its log, a majority of the voters stands behind it, and more
// nodes than behind any other. Who has accepted it or has it in its log does; this node itself would.
// So a member that lies needs one that does not, unless all others are away or know less; where the log has
// three voters or fewer it can then do what it could do by voting falsely.
// Voters that were removed may have chosen it, and cannot say so. This node makes up for one of them, and the
// others are counted for it: or those who are left, a majority, could wait for ever. Where they are a bare
// majority, one witness is then enough.
// Invariant: all who were asked have answered, or failed to.

import type { Batch } from './votes.ts';

/** What a node says of the batch at a place. */
export interface Word {
  readonly digest: string;
  /** In its log; undefined: it has accepted it, and knows no more. */
  readonly batch: Batch | undefined;
}

export class Inquiry {
  readonly place: number;
  readonly #open: Set<string>;
  readonly #words = new Map<string, Word>();
  readonly #ignorant = new Set<string>();

  constructor(place: number, asked: readonly string[]) {
    this.place = place;
    this.#open = new Set(asked);
  }

  get isOver(): boolean {
    return this.#open.size === 0;
  }

  /** `word`: null when a node knows nothing of this place; undefined when it does not answer. */
  hear(from: string, word: Word | null | undefined): void {
    if (!this.#open.delete(from)) return;
    if (word === null) this.#ignorant.add(from);
    else if (word !== undefined) this.#words.set(from, word);
  }

  /** Whether a node has said that it knows nothing of this place. */
  isIgnorant(node: string): boolean {
    return this.#ignorant.has(node);
  }

  /** Nodes have different batches in their logs. */
  get isDisputed(): boolean {
    const words = [...this.#words.values()].filter(({ batch }) => batch !== undefined);
    return new Set(words.map(({ digest }) => digest)).size > 1;
  }

  /** The batch that was chosen, if that is certain enough. `judges`: whose word counts; so many are `removed`. */
  outcome(judges: readonly string[], own: string, removed: number): Batch | undefined {
    const behind = new Map<string, number>();
    for (const [from, { digest }] of this.#words) {
      if (judges.includes(from)) behind.set(digest, (behind.get(digest) ?? 0) + 1);
    }
    const words = [...this.#words.values()];
    const rivals = [...behind].map(([digest, count]) => {
      const batch = words.find((word) => word.digest === digest && word.batch)?.batch;
      return { batch, count: batch === undefined ? count : count + Math.max(removed - 1, 0) };
    });
    const [most, next] = rivals.sort((a, b) => b.count - a.count);
    if (!this.isOver || most === undefined || most.count === next?.count) return undefined;
    const count = most.count + (judges.includes(own) ? 1 : 0);
    return count * 2 > judges.length ? most.batch : undefined;
  }
}
