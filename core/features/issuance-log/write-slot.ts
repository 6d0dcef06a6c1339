// The log's Paxos proposer, with one instance per batch. The write slot is an ordinary lease
// (core/lease/leases.ts): it avoids duplicate work, but both sides of a partition may hold it. Only
// the votes keep the log from forking:
//
// 1. A holder requests promises for its ballot, then acceptance of one batch. The batch is chosen
//    once the holder knows that a majority has accepted it. Any two majorities share a voter, so
//    a higher ballot finds the batch while it collects promises and must propose it, and a lower
//    ballot fails because that voter has promised the higher one.
// 2. A ballot is used for one batch, and no two nodes share a ballot. A node only starts a ballot
//    above all that it has promised, so after a restart it must claim the lease again.
// 3. Each batch names the voters for the next, and a node votes only when it has all earlier
//    batches. So all agree on the voters at an index, and a majority has the whole log on disk.
// 4. A voter that has lost votes abstains until all others have reported theirs, then adopts the
//    highest. That is at least what it lost: a holder is a voter and persists its own vote before
//    it asks others. So while a ballot can still win its holder remembers it, and once a majority
//    has agreed, some other voter does. The voter reports recovered votes to holders, but they
//    count as its own acceptance only under the usual rules (`agrees`).
//    A response must reach only the process that sent the request. Otherwise a holder that has
//    lost its ballot could count a promise that the voter has lost too.
// 5. It may also have voted at later indexes, with voters that were not asked. That is impossible
//    if no voter has accepted a batch here, since none was chosen. Otherwise it recovers again at
//    the next index. A sole voter cannot recover, so it never votes again.
// 6. If one of two voters is removed, the other continues alone. No batch can be chosen without
//    it, so it knows them all. It records the index in the vote file: if it later loses votes, the
//    removed voter knows nothing about them and must not be asked.
//
// `sim/features/issuance-log/exhaustive/search.ts` model-checks this for small clusters.
//
// Usage: call `step` for each input. Its `keep` and `append` effects must become durable together,
// before any other effect. `keep` also goes to the vote file, and if that and the database differ,
// the process starts with its votes marked as lost. `ask` is a request to a peer, and `tell` the response,
// which arrives as `told`. Send `write` while this node has the lease and pending entries, and
// `recall` while `remembers` is false; repeating them resends lost requests. Epochs come from the
// votes, and are independent of the epochs of the lease. After `outvoted`, write in a later
// epoch if the lease is still held. An appended batch may be signed, and must reach all nodes as
// `learned`. The caller checks that messages are well-formed and carry the sender's own ballot.
//
// Invariant: at most one batch is chosen for an index, and that choice is final. Clocks, the lease
// and the meaning of entries are handled elsewhere.

import { assert } from '../../lib/assert.ts';
import {
  agrees,
  type Ballot,
  type Batch,
  hasAllVotes,
  isBelow,
  latestAccepted,
  type Question,
  recoverVotes,
  type Votes,
  vote,
  votesAfter,
} from './votes.ts';

export interface WriteSlot {
  readonly node: string;
  /** The only durable part. */
  readonly votes: Votes;
  /** The request that this process has in flight, and who has granted it. */
  readonly asking: PendingRequest | null;
}

interface PendingRequest {
  readonly question: Question;
  /** The batch to propose if no voter has accepted one. */
  readonly wish: Batch | null;
  /** Each voter's state when it granted the request. */
  readonly agreed: ReadonlyMap<string, Votes>;
}

export type SlotInput =
  /** Propose this batch in this epoch, or the batch already accepted at its index. */
  | { readonly kind: 'write'; readonly epoch: number; readonly batch: Batch }
  /** Recover votes that may have been lost. */
  | { readonly kind: 'recall' }
  | { readonly kind: 'asked'; readonly from: string; readonly question: Question }
  | { readonly kind: 'told'; readonly from: string; readonly votes: Votes }
  /** The other of two voters was permanently removed. */
  | { readonly kind: 'left' }
  /** A peer knows which batch was chosen at this index. */
  | { readonly kind: 'learned'; readonly place: number; readonly batch: Batch };

export type SlotEffect =
  | { readonly kind: 'keep'; readonly votes: Votes }
  | { readonly kind: 'append'; readonly place: number; readonly batch: Batch }
  | { readonly kind: 'ask'; readonly to: string; readonly question: Question }
  | { readonly kind: 'tell'; readonly to: string; readonly votes: Votes }
  /** Another ballot has this epoch, so the next attempt needs a later one. */
  | { readonly kind: 'outvoted'; readonly epoch: number };

export type Stepped = readonly [slot: WriteSlot, effects: readonly SlotEffect[]];

/** The initial state of a process, from the votes on disk. */
export function startSlot(node: string, votes: Votes): WriteSlot {
  return { node, votes, asking: null };
}

export function step(slot: WriteSlot, input: SlotInput): Stepped {
  const [after, effects] = handle(slot, input);
  if (after.votes === slot.votes) return [after, effects];
  return [after, [{ kind: 'keep', votes: after.votes }, ...effects]];
}

function handle(slot: WriteSlot, input: SlotInput): Stepped {
  switch (input.kind) {
    case 'write':
      return write(slot, { epoch: input.epoch, node: slot.node }, input.batch);
    case 'recall':
      assert(!hasAllVotes(slot.votes), 'a node that has its votes must not request them');
      if (slot.asking !== null) return [slot, questions(slot)];
      return beginRequest(slot, { kind: 'recall', place: slot.votes.place }, null);
    case 'asked': {
      const votes = vote(slot.votes, input.question);
      return [{ ...slot, votes }, [{ kind: 'tell', to: input.from, votes }]];
    }
    case 'told':
      return receiveVotes(slot, input.from, input.votes);
    case 'left': {
      const votes = { ...slot.votes, voters: [slot.node] };
      return [{ ...slot, votes, asking: null }, []];
    }
    case 'learned':
      assert(
        input.place === slot.votes.place,
        "a learned batch must start at the log's next index",
      );
      return append(slot, input.batch);
  }
}

function write(slot: WriteSlot, ballot: Ballot, proposal: Batch): Stepped {
  const { node, votes, asking } = slot;
  if (!votes.voters.includes(node) || !hasAllVotes(votes)) return [slot, []];
  const under = asking?.question;
  const isInProgress = under && under.kind !== 'recall' && under.ballot.epoch === ballot.epoch;
  if (isInProgress) return [slot, questions(slot)];
  if (!isBelow(votes.promised, ballot)) return outvoted(slot, votes.promised!);
  return beginRequest(slot, { kind: 'promise', place: votes.place, ballot }, proposal);
}

/** Votes locally first, then asks the other voters. */
function beginRequest(slot: WriteSlot, question: Question, proposal: Batch | null): Stepped {
  const votes = vote(slot.votes, question);
  const isOurs = agrees(votes, question);
  if (!isOurs && question.kind !== 'recall') return outvoted(slot, votes.promised!);
  const agreed = new Map(isOurs ? [[slot.node, votes]] : []);
  const begun = { ...slot, votes, asking: { question, wish: proposal, agreed } };
  const [after, effects] = counted(begun);
  return [after, after === begun ? questions(begun) : effects];
}

function receiveVotes(slot: WriteSlot, from: string, votes: Votes): Stepped {
  const { asking } = slot;
  if (asking === null || !slot.votes.voters.includes(from)) return [slot, []];
  const { question, agreed } = asking;
  if (agrees(votes, question)) {
    return counted({ ...slot, asking: { ...asking, agreed: new Map([...agreed, [from, votes]]) } });
  }
  const isRefused =
    question.kind !== 'recall' &&
    question.place === votes.place &&
    isBelow(question.ballot, votes.promised);
  return isRefused ? outvoted(slot, votes.promised!) : [slot, []];
}

/** Moves to the next phase once enough voters have agreed. */
function counted(slot: WriteSlot): Stepped {
  const { question, wish, agreed } = slot.asking!;
  const { voters } = slot.votes;
  if (question.kind === 'recall') {
    const others = voters.filter((node) => node !== slot.node);
    if (others.length === 0 || !others.every((node) => agreed.has(node))) return [slot, []];
    return [{ ...slot, votes: recoverVotes(slot.votes, [...agreed.values()]), asking: null }, []];
  }
  if (agreed.size * 2 <= voters.length) return [slot, []];
  if (question.kind === 'accept') return append(slot, question.batch);
  const batch = latestAccepted([...agreed.values()])?.batch ?? wish!;
  return beginRequest(slot, { ...question, kind: 'accept', batch }, wish);
}

function append(slot: WriteSlot, batch: Batch): Stepped {
  const { node, votes } = slot;
  const { place } = votes;
  return [startSlot(node, votesAfter(votes, batch)), [{ kind: 'append', place, batch }]];
}

function outvoted(slot: WriteSlot, { epoch }: Ballot): Stepped {
  return [{ ...slot, asking: null }, [{ kind: 'outvoted', epoch }]];
}

/** The current request, for every voter that has not granted it. */
function questions({ node, votes, asking }: WriteSlot): readonly SlotEffect[] {
  const { question, agreed } = asking!;
  const others = votes.voters.filter((to) => to !== node && !agreed.has(to));
  return others.map((to) => ({ kind: 'ask', to, question }));
}
