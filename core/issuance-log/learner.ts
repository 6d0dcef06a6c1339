// What the other nodes say of the next batch when this one may have missed its choice.
// A batch is taken when a node has it in its log, a majority of the voters stands behind it, and more
// nodes than behind any other. Who has accepted it or has it in its log does; this node itself would.
// So a member that lies needs one that does not, unless all others are away or know less; where the log has
// three voters or fewer it can then do what it could do by voting falsely.
// Voters that were removed or have forgotten may have chosen it, and cannot say so. This node makes up for one
// of them, and the others are counted for it: or those who are left, a majority, could wait for ever. Where
// they are a bare majority, one witness is then enough.
// Invariant: all who were asked have answered, or failed to.

import { type Batch, remembers } from './votes.ts';
import type { WriteSlot } from './write-slot.ts';

/** What a node says of the batch at a place. */
export type Word =
  /** It is in its log. */
  | { readonly digest: string; readonly batch: Batch; readonly hasForgotten?: undefined }
  /** It has accepted this one, or none, and knows no more. */
  | { readonly digest: string | null; readonly batch?: undefined; readonly hasForgotten?: boolean };

interface Members {
  readonly members: Pick<ReadonlySet<string>, 'has'>;
  readonly removed: ReadonlySet<string>;
}

/** Whose word counts, and how many of them cannot give it any more. */
interface Witnesses {
  readonly judges: readonly string[];
  readonly lost: number;
}

export class Learner {
  readonly place: number;
  readonly #open: Set<string>;
  readonly #words = new Map<string, Word>();

  constructor(place: number, asked: readonly string[]) {
    this.place = place;
    this.#open = new Set(asked);
  }

  get isOver(): boolean {
    return this.#open.size === 0;
  }

  /** `word`: undefined when a node does not answer. */
  hear(from: string, word: Word | undefined): void {
    if (this.#open.delete(from) && word !== undefined) this.#words.set(from, word);
  }

  /** Nodes have different batches in their logs. */
  get isDisputed(): boolean {
    const words = [...this.#words.values()].filter(({ batch }) => batch !== undefined);
    return new Set(words.map(({ digest }) => digest)).size > 1;
  }

  /** The batch that was chosen, if that is certain enough. `keepers`: members that keep this log. */
  outcome(slot: WriteSlot, membership: Members, keepers: ReadonlySet<string>): Batch | undefined {
    const { judges, lost } = this.#witnesses(slot, membership, keepers);
    const behind = new Map<string, number>();
    for (const [from, { digest }] of this.#words) {
      if (digest === null || !judges.includes(from)) continue;
      behind.set(digest, (behind.get(digest) ?? 0) + 1);
    }
    const words = [...this.#words.values()];
    const rivals = [...behind].map(([digest, count]) => {
      const batch = words.find((word) => word.digest === digest && word.batch)?.batch;
      return { batch, count: batch === undefined ? count : count + Math.max(lost - 1, 0) };
    });
    const [most, next] = rivals.sort((a, b) => b.count - a.count);
    if (!this.isOver || most === undefined || most.count === next?.count) return undefined;
    const count = most.count + (judges.includes(slot.node) ? 1 : 0);
    return count * 2 > judges.length ? most.batch : undefined;
  }

  /**
   * The voters; of two the one that is left, when the other was removed or is this node, which has forgotten
   * what it did; where most of them are gone or have forgotten it, all members who keep the log, but for
   * those that know as little, such as nodes that have joined together.
   */
  #witnesses(
    slot: WriteSlot,
    { members, removed }: Members,
    keepers: ReadonlySet<string>,
  ): Witnesses {
    const { node, votes } = slot;
    const { voters } = votes;
    const whoForgot = this.#whoForgot(slot, members);
    const present = voters.filter((voter) => {
      return voter === node ? remembers(votes) : members.has(voter) && !whoForgot.includes(voter);
    });
    const [gone] = voters.filter((voter) => !present.includes(voter));
    const isLeft = voters.length === 2 && present.length === 1;
    if (isLeft && (gone === node || removed.has(gone!))) return { judges: present, lost: 0 };
    if (present.length * 2 > voters.length) {
      const lost = voters.filter((voter) => removed.has(voter) || whoForgot.includes(voter));
      return { judges: voters, lost: lost.length };
    }
    const others = [...keepers].filter((keeper) => {
      return members.has(keeper) && this.#words.get(keeper)?.digest !== null;
    });
    return { judges: [node, ...others], lost: 0 };
  }

  /**
   * The voters that have forgotten what they did here. That makes fewer witnesses enough, so it counts only
   * for one of them, from whom the rest then learn, and only when no voter is away that could contradict.
   * No liar gains by saying it, for it then names no batch.
   */
  #whoForgot({ node, votes }: WriteSlot, members: Members['members']): readonly string[] {
    if (remembers(votes) || !votes.voters.includes(node)) return [];
    const others = votes.voters.filter((voter) => voter !== node && members.has(voter));
    if (!others.every((voter) => this.#words.has(voter))) return [];
    return [node, ...others.filter((voter) => this.#words.get(voter)!.hasForgotten)];
  }
}
