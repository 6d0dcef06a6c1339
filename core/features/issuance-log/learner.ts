// The Paxos learner: finds out from peers which batch was chosen, if this node missed it. A batch
// is learned if some node has it in its log, and a majority of the voters supports it, more than
// any other batch. A voter supports a batch that it has accepted or logged, and this node counts as
// a supporter. So a Byzantine member needs an honest one, unless all others are unreachable or
// behind; with three voters or fewer it can then do no more than it could by voting falsely.
// Voters that were removed or lost their votes may have chosen the batch but cannot say so. This
// node makes up for one of them and the rest count as supporters, or the remaining majority could
// wait forever. If it is a bare majority, one witness is then enough.
// Invariant: there is no outcome until every peer that was asked has responded or failed to.

import { type Batch, remembers } from './votes.ts';
import type { WriteSlot } from './write-slot.ts';

/** A peer's reply about the batch at an index. */
export type Word =
  /** The peer has it in its log. */
  | { readonly digest: string; readonly batch: Batch; readonly hasForgotten?: undefined }
  /** The peer has only accepted this batch, or none. */
  | { readonly digest: string | null; readonly batch?: undefined; readonly hasForgotten?: boolean };

interface Members {
  readonly members: Pick<ReadonlySet<string>, 'has'>;
  readonly removed: ReadonlySet<string>;
}

/** The nodes whose replies count, and how many of them can no longer testify. */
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

  /** `word` is undefined if the peer did not respond. */
  hear(from: string, word: Word | undefined): void {
    if (this.#open.delete(from) && word !== undefined) this.#words.set(from, word);
  }

  /** Nodes have different batches in their logs. */
  get isDisputed(): boolean {
    const words = [...this.#words.values()].filter(({ batch }) => batch !== undefined);
    return new Set(words.map(({ digest }) => digest)).size > 1;
  }

  /** The chosen batch, if there is enough evidence. `keepers`: members with a log replica. */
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
   * Normally the voters. Of two voters, the remaining one if the other was removed, or is this node
   * and has lost its votes. If most voters are gone or have lost their votes: all members with a
   * replica, except those that are equally far behind, such as nodes that joined together.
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
   * The voters that have lost their votes at this index. This lowers the number of witnesses
   * needed, so it applies only if this node is one of them (the rest then learn from it) and every
   * voter has responded. A Byzantine node gains nothing by claiming it, as it then names no batch.
   */
  #whoForgot({ node, votes }: WriteSlot, members: Members['members']): readonly string[] {
    if (remembers(votes) || !votes.voters.includes(node)) return [];
    const others = votes.voters.filter((voter) => voter !== node && members.has(voter));
    if (!others.every((voter) => this.#words.has(voter))) return [];
    return [node, ...others.filter((voter) => this.#words.get(voter)!.hasForgotten)];
  }
}
