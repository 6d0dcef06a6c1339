// One voter of a small log as plain data, and what can happen to it, by the production functions of
// the core.
// Invariant: voters and events are values; equal content has the same id, so a step already taken
// is looked up.

import { forgetful, type Votes } from '../../core/issuance-log/votes.ts';
import {
  type SlotEffect,
  type SlotInput,
  startSlot,
  step,
  type WriteSlot,
} from '../../core/issuance-log/write-slot.ts';

export interface SmallVoter {
  readonly id: number;
  readonly slot: WriteSlot;
  /** What it has asked, as text. */
  readonly question: string | undefined;
}

/** What can happen to a voter: a message arrives, or its host wants something. */
export interface LogEvent {
  readonly id: number;
  readonly to: number;
  /** Of a question and its answer: which process of the asker waits for it. */
  readonly process: number;
  readonly input: SlotInput;
  readonly question: string | undefined;
}

export interface VoterStep {
  readonly voter: SmallVoter;
  readonly effects: readonly SlotEffect[];
}

/** The functions a voter is made of; a test exchanges one for a defective one. */
export interface VoterEngine {
  readonly step: typeof step;
  readonly forgetful: typeof forgetful;
}

export const SOUND_VOTER: VoterEngine = { step, forgetful };

export class Voters {
  readonly #engine: VoterEngine;
  readonly #voters = new Map<string, SmallVoter>();
  readonly #events = new Map<string, LogEvent>();
  readonly #steps = new Map<string, VoterStep>();
  readonly #restarted = new Map<number, SmallVoter>();

  constructor(engine: VoterEngine) {
    this.#engine = engine;
  }

  /** A process begins with these votes on disk. */
  start(node: string, votes: Votes): SmallVoter {
    return this.#voter(startSlot(node, votes));
  }

  /** Another process begins with what this one has on disk. */
  restart({ id, slot }: SmallVoter): SmallVoter {
    let next = this.#restarted.get(id);
    if (next === undefined) {
      this.#restarted.set(id, (next = this.start(slot.node, slot.votes)));
    }
    return next;
  }

  /** A process begins on a disk that has lost what came after these votes. */
  startForgetful(node: string, votes: Votes): SmallVoter {
    return this.start(node, this.#engine.forgetful(votes));
  }

  event(to: number, process: number, input: SlotInput): LogEvent {
    const key = `${to} ${process} ${JSON.stringify(input)}`;
    let event = this.#events.get(key);
    if (event === undefined) {
      const question = input.kind === 'asked' ? JSON.stringify(input.question) : undefined;
      event = { id: this.#events.size, to, process, input, question };
      this.#events.set(key, event);
    }
    return event;
  }

  take(voter: SmallVoter, event: LogEvent): VoterStep {
    const key = `${voter.id} ${event.id}`;
    let taken = this.#steps.get(key);
    if (taken === undefined) {
      const [slot, effects] = this.#engine.step(voter.slot, event.input);
      this.#steps.set(key, (taken = { voter: this.#voter(slot), effects }));
    }
    return taken;
  }

  #voter(slot: WriteSlot): SmallVoter {
    const agreed = [...(slot.asking?.agreed ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
    const question = slot.asking === null ? undefined : JSON.stringify(slot.asking.question);
    const key = JSON.stringify([slot.node, slot.votes, question, slot.asking?.wish, agreed]);
    let voter = this.#voters.get(key);
    if (voter === undefined) {
      voter = { id: this.#voters.size, slot, question };
      this.#voters.set(key, voter);
    }
    return voter;
  }
}
