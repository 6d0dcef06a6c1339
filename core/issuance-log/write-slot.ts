// The write slot of the issuance log: who appends, and the votes that make it final. The slot is a
// lease like others (core/lease/leases.ts), so it saves work and excludes nobody: two sides of a
// partition may both hold it. That the log never forks rests on votes alone (Paxos, once a batch):
//
// 1. A holder asks for promises with its ballot, then for acceptance of one batch. The batch is
//    chosen when the holder has heard of a majority that accepted it. Any two majorities share a
//    voter. So a higher ballot hears of the batch while it collects promises, and has to finish what
//    it finds; a lower one fails, for that voter has promised the higher.
// 2. A ballot stands for one batch. Two nodes never have the same one. A node begins with a ballot
//    only above all that it has promised; so after a restart it has to claim the lease anew.
// 3. Each batch names the voters of the next, and nobody votes before it has all batches up to there.
//    So at one place all count the same voters, and a majority has the whole log on disk.
// 4. A voter that has forgotten votes is silent until all others have told theirs, and then goes by
//    the highest of them. These are no lower than what it forgot: a holder is a voter and votes first
//    itself, on disk, before it asks anybody. So while a ballot can still win, its holder remembers it
//    for all that agreed; once a majority has agreed, some other voter does. What it was told it
//    passes on to holders, who have to know; as its own acceptance it counts only under the rules of
//    any other (`agrees`). An answer must reach no other process than the one that asked, or a holder
//    that has forgotten its ballot could count a promise that the voter has forgotten too.
// 5. It may also have voted at later places, with voters that were not asked. It has not if nobody
//    has accepted anything here: then no batch was chosen that leads there. Otherwise it asks again
//    at the next place. A voter without others never votes again, since nobody can tell.
// 6. Of two voters one can be removed: the other goes on alone. Nothing was or is chosen without it,
//    so it remembers whatever was. It notes the place beside its key: if it forgets what it has chosen
//    since, the other one knows of nothing, and may not be asked.
//
// `sim/exhaustive/log.ts` tries to break this in small worlds.
//
// How a node drives it: `step` for each input. What is to `keep` and to `append` in one step becomes
// durable in one persist, before any other of its effects; `keep` also goes to the file beside the
// key, and where that and the database differ, the process begins with `forgetful` votes. `ask` is a
// call to a peer, and `tell` its answer, which comes in as `told`. While the lease is its own and the
// log lacks something, the node gives `write`, and while `remembers` is false, `recall`: again and
// again, which repeats the questions that were lost. The epochs count who has written, by what votes
// say: those of leases a liar could use up. On `outvoted` it writes in a later epoch, if it still has
// the lease. An appended batch may be signed, and has to reach all nodes, as
// `learned`. What comes from peers has been checked before: its form, and that a ballot is the
// sender's own.
//
// Invariant: no place ever gets two batches, and one that was chosen stays. Never here: clocks, the
// lease, what entries mean.

import { assert } from '../lib/assert.ts';
import {
  agrees,
  type Ballot,
  type Batch,
  isBelow,
  latestAccepted,
  type Question,
  recalled,
  remembers,
  type Votes,
  vote,
  votesAfter,
} from './votes.ts';

export interface WriteSlot {
  readonly node: string;
  /** Durable, and nothing else is. */
  readonly votes: Votes;
  /** What this process has asked the other voters, and who has done it. */
  readonly asking: Asking | null;
}

interface Asking {
  readonly question: Question;
  /** What to propose if nothing is found. */
  readonly wish: Batch | null;
  /** By node, its votes when it agreed. */
  readonly agreed: ReadonlyMap<string, Votes>;
}

export type SlotInput =
  /** The lease is ours in this epoch, and the log lacks this batch; or what is found at its place. */
  | { readonly kind: 'write'; readonly epoch: number; readonly batch: Batch }
  /** Our votes may be forgotten. */
  | { readonly kind: 'recall' }
  | { readonly kind: 'asked'; readonly from: string; readonly question: Question }
  | { readonly kind: 'told'; readonly from: string; readonly votes: Votes }
  /** Of two voters the other was removed for good. */
  | { readonly kind: 'left' }
  /** Another node knows what was chosen at a place. */
  | { readonly kind: 'learned'; readonly place: number; readonly batch: Batch };

export type SlotEffect =
  | { readonly kind: 'keep'; readonly votes: Votes }
  | { readonly kind: 'append'; readonly place: number; readonly batch: Batch }
  | { readonly kind: 'ask'; readonly to: string; readonly question: Question }
  | { readonly kind: 'tell'; readonly to: string; readonly votes: Votes }
  /** Somebody has held the slot in this epoch: ours has to be a later one. */
  | { readonly kind: 'outvoted'; readonly epoch: number };

export type Stepped = readonly [slot: WriteSlot, effects: readonly SlotEffect[]];

/** A process begins with the votes that are on disk. */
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
      assert(!remembers(slot.votes), 'who knows its votes asks nobody for them');
      if (slot.asking !== null) return [slot, questions(slot)];
      return ask(slot, { kind: 'recall', place: slot.votes.place }, null);
    case 'asked': {
      const votes = vote(slot.votes, input.question);
      return [{ ...slot, votes }, [{ kind: 'tell', to: input.from, votes }]];
    }
    case 'told':
      return told(slot, input.from, input.votes);
    case 'left': {
      const votes = { ...slot.votes, voters: [slot.node] };
      return [{ ...slot, votes, asking: null }, []];
    }
    case 'learned':
      assert(input.place === slot.votes.place, 'a batch is learned at its place');
      return append(slot, input.batch);
  }
}

function write(slot: WriteSlot, ballot: Ballot, wish: Batch): Stepped {
  const { node, votes, asking } = slot;
  if (!votes.voters.includes(node) || !remembers(votes)) return [slot, []];
  const under = asking?.question;
  const isUnderWay = under && under.kind !== 'recall' && under.ballot.epoch === ballot.epoch;
  if (isUnderWay) return [slot, questions(slot)];
  if (!isBelow(votes.promised, ballot)) return outvoted(slot, votes.promised!);
  return ask(slot, { kind: 'promise', place: votes.place, ballot }, wish);
}

/** Votes first itself, then asks the others. */
function ask(slot: WriteSlot, question: Question, wish: Batch | null): Stepped {
  const votes = vote(slot.votes, question);
  const isOurs = agrees(votes, question);
  if (!isOurs && question.kind !== 'recall') return outvoted(slot, votes.promised!);
  const agreed = new Map(isOurs ? [[slot.node, votes]] : []);
  const begun = { ...slot, votes, asking: { question, wish, agreed } };
  const [after, effects] = counted(begun);
  return [after, after === begun ? questions(begun) : effects];
}

function told(slot: WriteSlot, from: string, votes: Votes): Stepped {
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

/** Goes on when enough voters have agreed. */
function counted(slot: WriteSlot): Stepped {
  const { question, wish, agreed } = slot.asking!;
  const { voters } = slot.votes;
  if (question.kind === 'recall') {
    const others = voters.filter((node) => node !== slot.node);
    if (others.length === 0 || !others.every((node) => agreed.has(node))) return [slot, []];
    return [{ ...slot, votes: recalled(slot.votes, [...agreed.values()]), asking: null }, []];
  }
  if (agreed.size * 2 <= voters.length) return [slot, []];
  if (question.kind === 'accept') return append(slot, question.batch);
  const batch = latestAccepted([...agreed.values()])?.batch ?? wish!;
  return ask(slot, { ...question, kind: 'accept', batch }, wish);
}

function append(slot: WriteSlot, batch: Batch): Stepped {
  const { node, votes } = slot;
  const { place } = votes;
  return [startSlot(node, votesAfter(votes, batch)), [{ kind: 'append', place, batch }]];
}

function outvoted(slot: WriteSlot, { epoch }: Ballot): Stepped {
  return [{ ...slot, asking: null }, [{ kind: 'outvoted', epoch }]];
}

/** The question once more, to all who have not agreed to it. */
function questions({ node, votes, asking }: WriteSlot): readonly SlotEffect[] {
  const { question, agreed } = asking!;
  const others = votes.voters.filter((to) => to !== node && !agreed.has(to));
  return others.map((to) => ({ kind: 'ask', to, question }));
}
