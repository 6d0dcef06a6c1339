// What a voter of the log remembers, and how it votes: Paxos, once for each batch. A batch is known
// by its place, which is how many entries the log has before it.
// Invariant: at one place promises only rise, and what was accepted gives way only to what has a
// higher ballot. Never here: who counts votes, and why that is right (write-slot.ts).

import { assert } from '../lib/assert.ts';

/** The epoch of the lease on the write slot, and who held it: two sides may count to the same one. */
export interface Ballot {
  readonly epoch: number;
  readonly node: string;
}

export interface Batch {
  readonly entries: readonly string[];
  /** The nodes that vote on the batch after this one. */
  readonly voters: readonly string[];
}

export interface Votes {
  readonly place: number;
  readonly voters: readonly string[];
  /** Nothing with a lower ballot is accepted any more. */
  readonly promised: Ballot | null;
  readonly accepted: { readonly ballot: Ballot; readonly batch: Batch } | null;
  /** Votes from this place on may be forgotten; null: all are known. */
  readonly forgottenFrom: number | null;
}

export type Question =
  /** Tell what you have promised and accepted here. */
  | { readonly kind: 'recall'; readonly place: number }
  /** Promise this ballot, and tell what you have accepted. */
  | { readonly kind: 'promise'; readonly place: number; readonly ballot: Ballot }
  | {
      readonly kind: 'accept';
      readonly place: number;
      readonly ballot: Ballot;
      readonly batch: Batch;
    };

/** The votes before the first batch. All nodes must begin with the same voters. */
export function firstVotes(voters: readonly string[]): Votes {
  return { place: 0, voters, promised: null, accepted: null, forgottenFrom: null };
}

/** The votes after a question: a voter that refuses has the same as before. */
export function vote(votes: Votes, question: Question): Votes {
  if (question.kind === 'recall' || question.place !== votes.place || !remembers(votes)) {
    return votes;
  }
  const { ballot } = question;
  if (isBelow(ballot, votes.promised) || agrees(votes, question)) return votes;
  if (question.kind === 'promise') return { ...votes, promised: ballot };
  return { ...votes, promised: ballot, accepted: { ballot, batch: question.batch } };
}

/**
 * Whether a voter with these votes has done what was asked. What it has accepted counts only while
 * it has promised nothing higher: it may know of it from others (`recalled`).
 */
export function agrees(votes: Votes, question: Question): boolean {
  if (question.place !== votes.place || !remembers(votes)) return false;
  if (question.kind === 'recall') return true;
  if (!isSame(votes.promised, question.ballot)) return false;
  return question.kind === 'promise' || isSame(votes.accepted?.ballot, question.ballot);
}

/** The votes on the next batch, once this one is chosen. */
export function votesAfter({ place, forgottenFrom }: Votes, { entries, voters }: Batch): Votes {
  assert(entries.length > 0 && voters.length > 0, 'a batch has entries, and voters after it');
  return { ...firstVotes(voters), place: place + entries.length, forgottenFrom };
}

/** Whether this voter knows all that it has said at this place. */
export function remembers({ place, forgottenFrom }: Votes): boolean {
  return forgottenFrom === null || place < forgottenFrom;
}

/** The votes of a node that may have given later ones, which are lost. */
export function forgetful(votes: Votes): Votes {
  return { ...votes, forgottenFrom: votes.place };
}

/** The votes after all other voters of this place have told theirs: no less than what was lost. */
export function recalled(votes: Votes, others: readonly Votes[]): Votes {
  const all = [votes, ...others];
  const promised = all.reduce<Ballot | null>((highest, other) => {
    return isBelow(highest, other.promised) ? other.promised : highest;
  }, null);
  const accepted = latestAccepted(all);
  // Where nobody has accepted anything, nothing was chosen, and nobody has voted further on.
  return {
    ...votes,
    promised,
    accepted,
    forgottenFrom: accepted === null ? null : votes.place + 1,
  };
}

/** What was accepted with the highest ballot. */
export function latestAccepted(all: readonly Votes[]): Votes['accepted'] {
  return all.reduce<Votes['accepted']>((latest, { accepted }) => {
    return isBelow(latest?.ballot, accepted?.ballot) ? accepted : latest;
  }, null);
}

/** Any ballot is above none. */
export function isBelow(a: Ballot | null | undefined, b: Ballot | null | undefined): boolean {
  if (a == null || b == null) return a == null && b != null;
  return a.epoch < b.epoch || (a.epoch === b.epoch && a.node < b.node);
}

function isSame(a: Ballot | null | undefined, b: Ballot): boolean {
  return a?.epoch === b.epoch && a.node === b.node;
}
