// One voter of an issuance log model, as plain data, stepped by the core's production functions.
// Voters and events are interned: equal values share an id, so steps can be memoized.

import { markVotesLost, type Votes } from '../../../../core/features/issuance-log/votes.ts';
import {
  type SlotEffect,
  type SlotInput,
  startSlot,
  step,
  type WriteSlot,
} from '../../../../core/features/issuance-log/write-slot.ts';
import { memo } from '../../../exhaustive/memo.ts';

export interface SmallVoter {
  readonly id: number;
  readonly slot: WriteSlot;
  /** Its pending Paxos request, as JSON. */
  readonly question: string | undefined;
}

/** An input to a voter: a message, or a request from its host. */
export interface LogEvent {
  readonly id: number;
  readonly to: number;
  /** For a request or reply: which of the requester's processes is waiting for it. */
  readonly process: number;
  readonly input: SlotInput;
  readonly question: string | undefined;
}

export interface VoterStep {
  readonly voter: SmallVoter;
  readonly effects: readonly SlotEffect[];
}

/** The functions that implement a voter. Tests substitute faulty ones. */
export interface VoterEngine {
  readonly step: typeof step;
  readonly markVotesLost: typeof markVotesLost;
}

export const REAL_VOTER: VoterEngine = { step, markVotesLost };

export class Voters {
  readonly #engine: VoterEngine;
  readonly #voters = new Map<string, SmallVoter>();
  readonly #events = new Map<string, LogEvent>();
  readonly #steps = new Map<string, VoterStep>();
  readonly #restarted = new Map<number, SmallVoter>();

  constructor(engine: VoterEngine) {
    this.#engine = engine;
  }

  /** Starts a process with these votes on disk. */
  start(node: string, votes: Votes): SmallVoter {
    return this.#voter(startSlot(node, votes));
  }

  /** Restarts a voter from its durable state. */
  restart({ id, slot }: SmallVoter): SmallVoter {
    return memo(this.#restarted, id, () => this.start(slot.node, slot.votes));
  }

  /** Starts a process on a disk that has lost every vote after these. */
  startForgetful(node: string, votes: Votes): SmallVoter {
    return this.start(node, this.#engine.markVotesLost(votes));
  }

  event(to: number, process: number, input: SlotInput): LogEvent {
    return memo(this.#events, `${to} ${process} ${JSON.stringify(input)}`, () => {
      const question = input.kind === 'asked' ? JSON.stringify(input.question) : undefined;
      return { id: this.#events.size, to, process, input, question };
    });
  }

  take(voter: SmallVoter, event: LogEvent): VoterStep {
    return memo(this.#steps, `${voter.id} ${event.id}`, () => {
      const [slot, effects] = this.#engine.step(voter.slot, event.input);
      return { voter: this.#voter(slot), effects };
    });
  }

  #voter(slot: WriteSlot): SmallVoter {
    const agreed = [...(slot.asking?.agreed ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
    const question = slot.asking === null ? undefined : JSON.stringify(slot.asking.question);
    const key = JSON.stringify([slot.node, slot.votes, question, slot.asking?.wish, agreed]);
    return memo(this.#voters, key, () => ({ id: this.#voters.size, slot, question }));
  }
}
