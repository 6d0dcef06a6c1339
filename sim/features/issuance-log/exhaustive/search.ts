// Model-checks the issuance log by visiting every state of a small model (world.ts defines the
// transitions). Safety: no index ever has two different batches. Liveness: from any state, even if
// all messages in flight are lost, any majority can extend the log and chosen batches stay chosen;
// with all voters present, one that lost its votes recovers them. The result depends only on the
// model and the engine.

import { hasAllVotes } from '../../../../core/features/issuance-log/votes.ts';
import type { SlotInput } from '../../../../core/features/issuance-log/write-slot.ts';
import { type Explored, visit } from '../../../exhaustive/breadth-first.ts';
import { REAL_VOTER, type VoterEngine, Voters } from './voter.ts';
import {
  applyEvent,
  firstLog,
  type LogStep,
  type LogWorld,
  logText,
  NOTHING_WRONG,
  type SmallLog,
  stepsOf,
} from './world.ts';

/** Higher than any epoch in the models. */
const LAST_EPOCH = 99;

export function exploreLog(
  small: SmallLog,
  maxStates: number,
  engine: VoterEngine = REAL_VOTER,
): Explored {
  const nodes = new Voters(engine);
  const closed = new Map<string, string | undefined>();
  const groups = groupsOf(small.epochs.map((_, at) => at));
  const judge = ({ to, wrong }: LogStep): string | undefined => {
    if (wrong !== undefined) return wrong;
    const quiet = quieted(nodes, to);
    const key = logText(quiet);
    if (!closed.has(key)) {
      const ends = groups.map((group) => new Closing(nodes, quiet, group).end());
      closed.set(
        key,
        ends.find((end) => end !== undefined),
      );
    }
    return closed.get(key);
  };
  const rules = {
    stepsOf: (world: LogWorld) => stepsOf(nodes, small, world),
    textOf: logText,
    judge,
  };
  return visit(firstLog(nodes, small), rules, maxStates);
}

/** The state after every voter restarts and all messages in flight are lost. */
function quieted(nodes: Voters, { voters, log, processes }: LogWorld): LogWorld {
  const begun = voters.map((voter) => nodes.restart(voter));
  return {
    voters: begun,
    messages: [],
    processes: processes.map(() => 0),
    log,
    budget: NOTHING_WRONG,
  };
}

/** Checks that a group of nodes makes progress in isolation. */
class Closing {
  readonly #nodes: Voters;
  readonly #group: readonly number[];
  #world: LogWorld;
  #wrong: string | undefined;

  constructor(nodes: Voters, world: LogWorld, group: readonly number[]) {
    this.#nodes = nodes;
    this.#group = group;
    this.#world = world;
  }

  /** Returns the violation, if any. */
  end(): string | undefined {
    const top = Math.max(...this.#group.map((at) => this.#votes(at).place));
    for (const at of this.#group) {
      for (let { place } = this.#votes(at); place < top; place++) {
        this.#happens(at, { kind: 'learned', place, batch: this.#world.log[place]! });
      }
    }
    const { voters } = this.#votes(this.#group[0]!);
    const here = this.#group.filter((at) => voters.includes(`n${at}`));
    const silent = here.filter((at) => !hasAllVotes(this.#votes(at)));
    if (silent.length === 1 && here.length === voters.length) {
      this.#happens(silent[0]!, { kind: 'recall' });
      if (!hasAllVotes(this.#votes(silent[0]!))) return `n${silent[0]} stays silent`;
    }
    const able = here.filter((at) => hasAllVotes(this.#votes(at)));
    if (able.length * 2 <= voters.length) return undefined;
    const batch = { entries: ['last'], voters };
    this.#happens(able[0]!, { kind: 'write', epoch: LAST_EPOCH, batch });
    return this.#wrong ?? (this.#votes(able[0]!).place === top ? 'the log stalls' : undefined);
  }

  /** Applies an input, then delivers all resulting messages within the group. */
  #happens(at: number, input: SlotInput): void {
    let next = this.#nodes.event(at, 0, input);
    for (;;) {
      const { to, wrong } = applyEvent(this.#nodes, this.#world, next);
      this.#wrong ??= wrong;
      const message = to.messages.find((one) => this.#group.includes(one.to));
      this.#world = { ...to, messages: to.messages.filter((other) => other !== message) };
      if (message === undefined) return;
      next = message;
    }
  }

  #votes(at: number): LogWorld['voters'][number]['slot']['votes'] {
    return this.#world.voters[at]!.slot.votes;
  }
}

/** All subsets with at least two nodes. */
function groupsOf(all: readonly number[]): readonly (readonly number[])[] {
  const masks = Array.from({ length: 2 ** all.length }, (_, mask) => mask);
  const groups = masks.map((mask) => all.filter((at) => (mask >> at) % 2 === 1));
  return groups.filter(({ length }) => length > 1);
}
