// The Paxos acceptor, with one instance per batch. A batch is identified by its index (`place`),
// the number of entries before it. write-slot.ts has the proposer and the safety argument.
// Invariant: at one index promises only increase, and an accepted batch is replaced only by one
// with a higher ballot.

import { assert } from '../../lib/assert.ts';

/** The writer's epoch and node id. Both sides of a partition may reach the same epoch. */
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
  /** Lower ballots are rejected. */
  readonly promised: Ballot | null;
  readonly accepted: { readonly ballot: Ballot; readonly batch: Batch } | null;
  /** Votes from this index on may have been lost; null if none were. */
  readonly forgottenFrom: number | null;
}

export type Question =
  /** Recovery: report what you have promised and accepted at this index. */
  | { readonly kind: 'recall'; readonly place: number }
  /** Paxos phase 1: promise this ballot, and report what you have accepted. */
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

/** The acceptor state after a request. It is unchanged if the request is rejected. */
export function vote(votes: Votes, question: Question): Votes {
  if (question.kind === 'recall' || question.place !== votes.place || !hasAllVotes(votes)) {
    return votes;
  }
  const { ballot } = question;
  if (isBelow(ballot, votes.promised) || agrees(votes, question)) return votes;
  if (question.kind === 'promise') return { ...votes, promised: ballot };
  return { ...votes, promised: ballot, accepted: { ballot, batch: question.batch } };
}

/**
 * Whether a voter in this state has granted the request. An acceptance counts only while the voter
 * has promised nothing higher, because it may have been recovered from others (`recoverVotes`).
 */
export function agrees(votes: Votes, question: Question): boolean {
  if (question.place !== votes.place || !hasAllVotes(votes)) return false;
  if (question.kind === 'recall') return true;
  if (!isSame(votes.promised, question.ballot)) return false;
  return question.kind === 'promise' || isSame(votes.accepted?.ballot, question.ballot);
}

/** The votes on the next batch, once this one is chosen. */
export function votesAfter({ place, forgottenFrom }: Votes, { entries, voters }: Batch): Votes {
  assert(
    entries.length > 0 && voters.length > 0,
    'a chosen batch must have at least one entry and one voter',
  );
  return { ...firstVotes(voters), place: place + entries.length, forgottenFrom };
}

/** Whether this voter still has all its votes at this index. */
export function hasAllVotes({ place, forgottenFrom }: Votes): boolean {
  return forgottenFrom === null || place < forgottenFrom;
}

/** Marks the state of a node that may have cast later votes and lost them. */
export function markVotesLost(votes: Votes): Votes {
  return { ...votes, forgottenFrom: votes.place };
}

/** Recovers the state from all other voters at this index. It is at least what was lost. */
export function recoverVotes(votes: Votes, others: readonly Votes[]): Votes {
  const all = [votes, ...others];
  const promised = all.reduce<Ballot | null>((highest, other) => {
    return isBelow(highest, other.promised) ? other.promised : highest;
  }, null);
  const accepted = latestAccepted(all);
  // If no voter has accepted a batch, none was chosen, so there are no votes at later indexes.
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
