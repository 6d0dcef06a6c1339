// Checks the invariants of Paxos on the acceptor state of each commit, long before a violation could
// fork the issuance log.
// Detects: a promise or an accepted ballot that goes back; a broken promise; two batches in one
// ballot; a batch proposed before a majority has durably promised that very ballot, or one that
// no such majority justifies; another batch accepted or appended after one was chosen.

import { keyText } from '../../../../core/crdt/record.ts';
import { votesKey } from '../../../../core/features/issuance-log/rows.ts';
import type { Ballot, Votes } from '../../../../core/features/issuance-log/votes.ts';
import type { Checker } from '../../../check/checker.ts';
import { nodeHistory } from '../../../check/explanation.ts';
import type { Invariant } from '../../../check/invariants.ts';
import type { WorldView } from '../../../world/world.ts';
import { batchesIn, batchText, LOG, votesIn, votesOn } from '../state.ts';

const MONOTONIC = 'a voter never takes back a promise or a vote';
const PROMISED = 'a batch is proposed only after a majority has promised its ballot';
const JUSTIFIED = 'a proposal repeats the latest vote that a majority of promises reports';
const CHOSEN = 'one batch is chosen for each index';

type Broken = readonly [invariant: Invariant, what: string];

interface Vote {
  readonly ballot: Ballot;
  readonly batch: string;
}

/** One ballot at one index. Voters are node IDs. */
interface Round {
  /** With the vote that each had when it promised. */
  readonly promisers: Map<string, Vote | undefined>;
  readonly acceptors: Set<string>;
  batch?: string;
}

/** The Paxos instance of one index. */
interface Instance {
  readonly rounds: Map<string, Round>;
  chosen?: Vote | undefined;
}

export function logVotes(): Checker {
  const stored: (Votes | undefined)[] = [];
  const instances = new Map<number, Instance>();
  return {
    name: 'log-votes',
    assumesHonestPeers: true,
    watches: ['disk', 'durable'],
    observe: (seen, world) => {
      if (seen.kind === 'disk') {
        stored[seen.node] = votesOn(seen.disk);
        // Votes on a lost disk no longer count towards a majority.
        for (const { rounds } of instances.values()) {
          for (const { acceptors } of rounds.values()) acceptors.delete(world.nodes[seen.node]!.id);
        }
      }
      if (seen.kind !== 'durable' || !seen.changes.some(({ local }) => local)) return undefined;
      const { node, changes } = seen;
      let broken: Broken | undefined;
      for (const votes of votesIn(changes)) {
        world.judged();
        if (!instances.has(votes.place)) instances.set(votes.place, { rounds: new Map() });
        const counted = count(instances.get(votes.place)!, votes, world.nodes[node]!.id);
        broken ??= takenBack(stored[node], votes, world) ?? counted;
        stored[node] = votes;
      }
      for (const { place, batch } of batchesIn(changes)) {
        const chosen = instances.get(place)?.chosen;
        if (chosen === undefined || chosen.batch === batchText(batch)) continue;
        const what = `appends another batch at index ${place} than ballot ${text(chosen.ballot)} chose`;
        broken ??= [CHOSEN, what];
      }
      if (broken === undefined) return undefined;
      const explanation = nodeHistory(world, node, `n${node} ${broken[1]}`);
      return { invariant: broken[0], nodes: [node], record: keyText(votesKey(LOG)), explanation };
    },
    marks: () => {
      const { length } = [...instances.values()].filter(isContested);
      return new Map(
        length > 0 ? [['two batches were accepted at one index of the log', length]] : [],
      );
    },
  };
}

function isContested({ rounds }: Instance): boolean {
  return new Set([...rounds.values()].flatMap(({ batch }) => batch ?? [])).size > 1;
}

function takenBack(before: Votes | undefined, now: Votes, world: WorldView): Broken | undefined {
  if (before === undefined || now.place > before.place) return undefined;
  const back = (what: string): Broken => [MONOTONIC, `${what} at index ${now.place}`];
  if (now.place < before.place) return back(`had reached index ${before.place}, but votes`);
  if (isLower(now.promised, before.promised)) {
    return back(`lowers its promise from ${text(before.promised)} to ${text(now.promised)}`);
  }
  const old = before.accepted?.ballot;
  const ballot = now.accepted?.ballot;
  if (isLower(ballot, old)) return back(`lowers its vote from ${text(old)} to ${text(ballot)}`);
  const isRecovered = before.forgottenFrom !== null && before.forgottenFrom <= before.place;
  if (!isLower(old, ballot) || !isLower(ballot, before.promised)) return undefined;
  if (world.excused('lost-disk', isRecovered)) return undefined;
  return back(`accepts ballot ${text(ballot)} after it has promised ${text(before.promised)}`);
}

/** Adds a voter's promise and vote to their rounds. */
function count(instance: Instance, votes: Votes, voter: string): Broken | undefined {
  const { place, voters, promised, accepted } = votes;
  const promisers = promised && roundOf(instance, promised).promisers;
  if (promisers && !promisers.has(voter)) {
    const earlier = isLower(accepted?.ballot, promised) ? accepted : null;
    promisers.set(voter, earlier ? { ...earlier, batch: batchText(earlier.batch) } : undefined);
  }
  if (accepted === null) return undefined;
  const { ballot } = accepted;
  const round = roundOf(instance, ballot);
  const batch = batchText(accepted.batch);
  const isMajority = (ids: Pick<ReadonlySet<string>, 'has'>): boolean => {
    return 2 * voters.filter((id) => ids.has(id)).length > voters.length;
  };
  const accepts = `accepts a batch at index ${place} in ballot ${text(ballot)}`;
  const isProposal = round.batch === undefined;
  round.batch ??= batch;
  if (isProposal && !isMajority(round.promisers)) {
    return [
      PROMISED,
      `${accepts}, which only [${[...round.promisers.keys()]}] of [${voters}] promised`,
    ];
  }
  if (round.batch !== batch) return [CHOSEN, `${accepts}, which has already proposed another`];
  const { chosen } = instance;
  if (chosen !== undefined && chosen.batch !== batch && isLower(chosen.ballot, ballot)) {
    return [CHOSEN, `${accepts}, but ballot ${text(chosen.ballot)} has chosen another`];
  }
  if (isProposal && !isMajority(supporters(round, batch))) {
    return [JUSTIFIED, `${accepts}, although every majority of promises reports a later vote`];
  }
  // A recovered vote is this voter's own only while it has promised nothing higher.
  if (!isLower(ballot, promised)) round.acceptors.add(voter);
  if (isMajority(round.acceptors)) instance.chosen ??= { ballot, batch };
  return undefined;
}

/** The promisers that voted no later than the last one that voted for `batch`, or not at all. */
function supporters({ promisers }: Round, batch: string): ReadonlySet<string> {
  let latest: Ballot | undefined;
  for (const vote of promisers.values()) {
    if (vote?.batch === batch && isLower(latest, vote.ballot)) latest = vote.ballot;
  }
  const ids = [...promisers.keys()];
  return new Set(ids.filter((id) => !isLower(latest, promisers.get(id)?.ballot)));
}

function roundOf({ rounds }: Instance, ballot: Ballot): Round {
  const name = text(ballot);
  if (!rounds.has(name)) rounds.set(name, { promisers: new Map(), acceptors: new Set() });
  return rounds.get(name)!;
}

function isLower(a: Ballot | null | undefined, b: Ballot | null | undefined): boolean {
  if (!a || !b) return !a && !!b;
  return a.epoch === b.epoch ? a.node < b.node : a.epoch < b.epoch;
}

function text(ballot: Ballot | null | undefined): string {
  return ballot ? `${ballot.epoch}/${ballot.node}` : 'none';
}
